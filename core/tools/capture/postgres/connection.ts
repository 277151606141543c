// One connection to PostgreSQL. `pg` authenticates, and frames the messages. kq opens the socket, so
// that its own TLS verification applies.

// @ts-ignore: the package has no types.
import Client from "pg/client";
import { ignore } from "../../../platform/base/ignore.ts";
import { KIB } from "../../../platform/base/units.ts";
import { withDeadline } from "../../../platform/host/deadline.ts";
import {
  type Clock,
  type Connection,
  HostError,
} from "../../../platform/host/host.ts";
import {
  connectPostgres,
  type PostgresTransport,
} from "../../../platform/host/node/postgres_socket.ts";
import {
  type ChangeStream,
  type Decode,
  PostgresError,
} from "../../../platform/host/postgres.ts";
import type { PostgresSettings } from "./settings.ts";

const { Buffer } = process.getBuiltinModule("node:buffer");
const { Duplex } = process.getBuiltinModule("node:stream");

/** The socket is not read while this much is decoded and waits. */
const QUEUE_BYTES = 128 * KIB;
const READ_BYTES = 128 * KIB;
const CLOSE_MS = 2000;
const REJECTED_BY_RULES = "28000";
const CONNECTION_FAILURE = "08006";

/** Values have one text form, whatever the database and the role have set, and no timeout ends a long copy. */
const SESSION_SQL = `
  select set_config(name, wanted, false) from pg_settings join (values
    ('DateStyle', 'ISO'), ('TimeZone', 'UTC'), ('IntervalStyle', 'iso_8601'), ('bytea_output', 'hex'),
    ('extra_float_digits', '3'), ('standard_conforming_strings', 'on'), ('row_security', 'off'), ('jit', 'off'),
    ('lock_timeout', '5s'), ('statement_timeout', '0'), ('transaction_timeout', '0'), ('idle_session_timeout', '0'),
    ('idle_in_transaction_session_timeout', '0'),
    ('client_connection_check_interval', case when version() like '%linux%' then '1s' else '0' end)
  ) as wanted (name, wanted) using (name)`;

/** The socket that `pg` expects, on a connection that is already open. */
class OpenSocket extends Duplex {
  readonly #buffer = new Uint8Array(READ_BYTES);

  constructor(
    private readonly connection: Connection,
    private readonly certificate: Uint8Array | null,
  ) {
    super({ allowHalfOpen: false });
  }

  setNoDelay(): void {}

  connect(): void {
    queueMicrotask(() => this.emit("connect"));
  }

  getPeerCertificate(): { raw: Uint8Array } {
    return { raw: Buffer.from(this.certificate!) };
  }

  override _read(): void {
    this.connection.read(this.#buffer).then(
      (size) =>
        this.push(
          size === null ? null : Buffer.from(this.#buffer.subarray(0, size)),
        ),
      (error) => this.destroy(error),
    );
  }

  override _write(
    bytes: Uint8Array,
    _: unknown,
    done: (error?: Error) => void,
  ): void {
    this.connection.write(bytes).then(() => done(), done);
  }

  override _destroy(
    error: Error | null,
    done: (error: Error | null) => void,
  ): void {
    this.connection.close();
    done(error);
  }
}

export class PostgresConnection {
  readonly #clock: Clock;
  readonly #settings: PostgresSettings;
  readonly #socket: OpenSocket;
  readonly #client: Client;
  /** The end of the previous query: `pg` runs one at a time. */
  #previous: Promise<unknown> = Promise.resolve();
  /** The server's reason for ending the connection. */
  #failure: unknown = null;

  /** @throws {PostgresError} */
  static async open(
    clock: Clock,
    settings: PostgresSettings,
    kind: "sql" | "replication",
  ): Promise<PostgresConnection> {
    const [first, second] = settings.transports;
    const attempt = async (
      transport: PostgresTransport,
    ): Promise<PostgresConnection> => {
      const { connection, certificate } = await connectPostgres(
        settings,
        transport,
        { timeoutMs: settings.connectTimeoutMs },
      )
        .catch((error) => {
          if (!(error instanceof HostError)) throw error;
          const code = error.kind === "untrusted"
            ? REJECTED_BY_RULES
            : CONNECTION_FAILURE;
          throw new PostgresError(code, `PostgreSQL: ${error.message}`);
        });
      const opened = new PostgresConnection(
        clock,
        settings,
        new OpenSocket(connection, certificate),
        certificate !== null,
        kind,
      );
      await opened.#limited(
        opened.#client.connect(),
        settings.connectTimeoutMs,
      );
      await opened.query(SESSION_SQL, settings.connectTimeoutMs);
      return opened;
    };
    return await attempt(first).catch((error) => {
      if (second === undefined || error.code !== REJECTED_BY_RULES) throw error;
      return attempt(second).catch((other) =>
        Promise.reject(other.code === REJECTED_BY_RULES ? error : other)
      );
    });
  }

  private constructor(
    clock: Clock,
    settings: PostgresSettings,
    socket: OpenSocket,
    isEncrypted: boolean,
    kind: "sql" | "replication",
  ) {
    this.#clock = clock;
    this.#settings = settings;
    this.#socket = socket;
    const { user, database, password, channelBinding } = settings;
    let isBound = false;
    const checkBinding = (): void => {
      if (isBound || channelBinding !== "require") return;
      throw new PostgresError(
        REJECTED_BY_RULES,
        "channel_binding=require needs TLS and SCRAM, which the server did not use",
      );
    };
    this.#client = new Client({
      stream: socket,
      host: settings.host,
      port: settings.port,
      user,
      database,
      password: (): string => {
        checkBinding();
        if (password !== null) return password;
        throw new PostgresError(
          "28P01",
          `the user ${user} needs a password: set PGPASSWORD, or add it to ~/.pgpass`,
        );
      },
      ssl: false,
      sslnegotiation: "postgres",
      enableChannelBinding: isEncrypted && channelBinding !== "disable",
      options: settings.options,
      application_name: settings.applicationName,
      replication: kind === "replication" ? "database" : "false",
    });
    let isVerified = false;
    this.#client.on("error", (error: unknown) => this.#failure ??= error);
    this.#client.connection
      .on("authenticationSASL", ({ mechanisms }: { mechanisms: string[] }) => {
        isBound = isEncrypted && mechanisms.includes("SCRAM-SHA-256-PLUS");
      })
      .on("authenticationCleartextPassword", () => isBound = false)
      .on("authenticationMD5Password", () => isBound = false)
      .on("authenticationSASLFinal", () => isVerified = true)
      .on("authenticationOk", () => {
        isBound &&= isVerified;
        try {
          checkBinding();
        } catch (error) {
          this.#client.connection.emit("error", error);
        }
      });
  }

  /** The server process of this connection. */
  get pid(): number {
    return this.#client.processID;
  }

  /** The rows of one statement. After an error or the timeout, the connection is closed. */
  query<Row>(sql: string, timeoutMs = 30_000): Promise<Row[]> {
    const rows = this.#previous.then(async () =>
      (await this.#limited<{ rows: Row[] }>(this.#client.query(sql), timeoutMs))
        .rows
    );
    this.#previous = rows.catch(ignore);
    return rows;
  }

  /** Runs `COPY … TO STDOUT` or `START_REPLICATION`. */
  copy<T>(sql: string, decode: Decode<T>): ChangeStream<T> {
    const socket = this.#socket,
      clock = this.#clock,
      { connection } = this.#client;
    let queue: T[] = [], queuedBytes = 0, wake = ignore;
    let end: "done" | "closing" | Error | null = null;
    const finish = (reason: NonNullable<typeof end>): void => {
      end ??= reason;
      wake();
    };
    this.#client.query({
      submit: () => connection.query(sql),
      handleCopyData: ({ chunk }: { chunk: Uint8Array }) => {
        if (end !== null) return;
        try {
          queue.push(decode(chunk));
        } catch (error) {
          return finish(error as Error);
        }
        if (queue.length === 1) wake();
        if ((queuedBytes += chunk.length) >= QUEUE_BYTES) socket.pause();
      },
      handleError: (error: unknown) => finish(this.#errorOf(error)),
      handleCommandComplete: ignore,
      handleReadyForQuery: () => finish("done"),
    });
    return {
      read: async (timeoutMs) => {
        if (queue.length === 0 && end === null) {
          await withDeadline(
            clock,
            timeoutMs,
            new Promise<void>((resolve) => wake = resolve),
            ignore,
          );
        }
        if (queue.length === 0 && end instanceof Error) throw end;
        if (queue.length === 0 && end !== null) return null;
        const messages = queue;
        queue = [];
        queuedBytes = 0;
        socket.resume();
        return messages;
      },
      send: (message) =>
        void (end === null &&
          connection.sendCopyFromChunk(Buffer.from(message))),
      close: async () => {
        if (end === null) {
          finish("closing");
          // The server reads the earlier messages first, and releases its slot before it closes the socket.
          socket.write(Uint8Array.of(0x58, 0, 0, 0, 4));
          socket.resume();
          await withDeadline(
            clock,
            CLOSE_MS,
            new Promise((resolve) => socket.once("close", resolve)),
            ignore,
          );
        }
        this.close();
      },
    };
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  close(): void {
    if (this.isClosed) return;
    this.#client.end().catch(ignore);
    this.#clock.afterOthers(() => this.#socket.destroy());
  }

  async #limited<T>(work: Promise<T>, timeoutMs: number): Promise<T> {
    try {
      return await withDeadline(this.#clock, timeoutMs, work, () => {
        throw new Error(`no response within ${timeoutMs} ms`);
      });
    } catch (error) {
      const failure = this.#errorOf(error);
      this.#socket.destroy();
      throw failure;
    }
  }

  #errorOf(thrown: unknown): PostgresError {
    const error = (this.#failure ?? thrown) as Error & {
      code?: string;
      severity?: string;
      detail?: string;
    };
    const { host, port } = this.#settings;
    const isResponse = error.severity !== undefined ||
      error instanceof PostgresError;
    return new PostgresError(
      isResponse ? error.code! : CONNECTION_FAILURE,
      `PostgreSQL at ${host}:${port}: ${error.message}${
        error.detail ? ` (${error.detail})` : ""
      }`,
    );
  }
}
