// Ensemble servers as processes, kq's and Apache ZooKeeper's, that can be killed, paused,
// wiped and restarted. Each has its own directory, configuration and ports.

import { readLog } from "../../../core/ensemble/storage/txn_log.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import { kafkaClassPath } from "../java/apache_kafka.ts";
import { kqCommand } from "../kq_process.ts";
import { ManagedProcess } from "../process.ts";
import { UnavailableError } from "../unavailable.ts";

export type ServerKind = "kq" | "zookeeper";

/** A server's role in its ensemble, as it reports it. */
type Mode = "leader" | "follower" | "observer" | "standalone";

const JVM_FLAGS: readonly string[] = [
  "-Xmx256m",
  "-XX:+UseSerialGC",
  "-XX:TieredStopAtLevel=1",
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
  "-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.Learner=info",
];
const ZOOKEEPER_MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
const WORD_TIMEOUT_MS = 1000;

/** Settings of `zoo.cfg` that apply to all servers of an ensemble. */
export type Settings = Readonly<Record<string, string | number>>;

export const DEFAULT_SETTINGS: Settings = {
  tickTime: 2000,
  initLimit: 10,
  syncLimit: 5,
};

/** One server. */
export class ServerProcess {
  readonly id: number;
  /** May change while it is stopped; the other kind continues with the same files. */
  kind: ServerKind;
  /** The command that starts kq; it may change while the server is stopped. */
  kq: readonly string[] = kqCommand();
  /** kq finds them where ZooKeeper's scripts would. */
  javaOptions: readonly string[] = [];
  /** Only for Apache ZooKeeper. The default suits short runs. */
  jvmFlags: readonly string[] = JVM_FLAGS;
  readonly clientPort = freePorts();
  readonly quorumPort = freePorts();
  readonly electionPort = freePorts();
  readonly directory: string;
  readonly #classPath: string;
  #child: ManagedProcess | null = null;

  constructor(
    id: number,
    kind: ServerKind,
    directory: string,
    classPath: string,
  ) {
    this.id = id;
    this.kind = kind;
    this.directory = directory;
    this.#classPath = classPath;
  }

  get name(): string {
    return `${this.kind} ${this.id}`;
  }

  /** Its line in the `zoo.cfg` of an ensemble. */
  get serverLine(): string {
    return `server.${this.id}=127.0.0.1:${this.quorumPort}:${this.electionPort}`;
  }

  get isRunning(): boolean {
    return this.#child !== null && !this.#child.hasEnded;
  }

  get pid(): number {
    return this.#child!.pid;
  }

  get dataDirectory(): string {
    return `${this.directory}/data`;
  }

  get logFile(): string {
    return `${this.directory}/server.log`;
  }

  get configFile(): string {
    return `${this.directory}/zoo.cfg`;
  }

  /** Writes its configuration. @param servers The `server.N` lines; none for a standalone server. */
  configure(settings: Settings, servers: readonly string[]): void {
    Deno.mkdirSync(this.dataDirectory, { recursive: true });
    const all = { clientPortAddress: "127.0.0.1", ...settings };
    const lines = [
      ...Object.entries(all).map(([key, value]) => `${key}=${value}`),
      `dataDir=${this.dataDirectory}`,
      `clientPort=${this.clientPort}`,
      "admin.enableServer=false",
      "4lw.commands.whitelist=*",
      ...servers,
    ];
    Deno.writeTextFileSync(this.configFile, `${lines.join("\n")}\n`);
    if (servers.length > 0) {
      Deno.writeTextFileSync(`${this.dataDirectory}/myid`, `${this.id}\n`);
    }
  }

  /** Starts it, and does not wait. */
  spawn(): void {
    const command = this.kind === "kq"
      ? [...this.kq, "coordinator", "start", this.configFile]
      : zookeeperCommand(
        this.#classPath,
        this.configFile,
        this.javaOptions,
        this.jvmFlags,
      );
    this.#child = new ManagedProcess(command, {
      out: this.logFile,
      err: this.logFile,
    }, { SERVER_JVMFLAGS: this.javaOptions.join(" ") });
  }

  signal(signal: Deno.Signal): void {
    this.#child?.signal(signal);
  }

  /** Stops it, and waits until it has exited. */
  async end(signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
    await this.#child?.end(signal);
  }

  /** Sends a four-letter word command; `null` if it does not respond. */
  async word(word: string): Promise<string | null> {
    if (!this.isRunning) return null;
    let io: Deno.TcpConn;
    try {
      io = await Deno.connect({ hostname: "127.0.0.1", port: this.clientPort });
    } catch {
      return null;
    }
    const close = () => {
      try {
        io.close();
      } catch {
        // Already closed.
      }
    };
    const timer = setTimeout(close, WORD_TIMEOUT_MS);
    try {
      await io.write(new TextEncoder().encode(word));
      let text = "";
      const decoder = new TextDecoder();
      const buffer = new Uint8Array(64 * 1024);
      for (;;) {
        const count = await io.read(buffer);
        if (count === null) return text;
        text += decoder.decode(buffer.subarray(0, count), { stream: true });
      }
    } catch {
      return null;
    } finally {
      clearTimeout(timer);
      close();
    }
  }

  /** Its role; `null` while it is not serving. */
  async mode(): Promise<Mode | null> {
    const text = await this.word("srvr");
    return (/^Mode: (\w+)/m.exec(text ?? "")?.[1] ?? null) as Mode | null;
  }

  /** Waits for a server that may not be a member yet. @throws If it exits, or does not respond in time. */
  async untilListens(limitMs: number): Promise<void> {
    await this.#child!.waitUntilReady(
      this.name,
      async () => await this.word("srvr") !== null,
      { timeoutMs: limitMs, intervalMs: 20 },
    );
  }

  /** @throws If it exits, or does not serve in time. */
  async untilServes(limitMs: number): Promise<Mode> {
    let mode: Mode | null = null;
    await this.#child!.waitUntilReady(
      this.name,
      async () => (mode = await this.mode()) !== null,
      { timeoutMs: limitMs, intervalMs: 20 },
    );
    return mode!;
  }

  /** Deletes all its history, as a new disk would. */
  wipe(): void {
    Deno.removeSync(`${this.dataDirectory}/version-2`, { recursive: true });
  }

  /** Truncates its newest log inside the last entry. @returns Whether there was one. */
  tear(): boolean {
    const directory = `${this.dataDirectory}/version-2`;
    const logs = [...Deno.readDirSync(directory)].map(({ name }) => name)
      .filter((name) => name.startsWith("log."))
      .sort((a, b) => parseInt(a.slice(4), 16) - parseInt(b.slice(4), 16));
    const last = logs.at(-1);
    if (last === undefined) return false;
    const path = `${directory}/${last}`;
    const { entries, endPosition } = readLog(Deno.readFileSync(path));
    if (entries.length === 0) return false;
    Deno.truncateSync(path, endPosition - 3);
    return true;
  }
}

/** Servers that are configured to be one ensemble. */
export class EnsembleProcesses {
  readonly servers: readonly ServerProcess[];

  private constructor(servers: readonly ServerProcess[]) {
    this.servers = servers;
  }

  /**
   * Configures them; starts none.
   *
   * @param kinds The kinds of the voters.
   * @param other A kind that some may change to.
   * @param observers The non-voting servers, which get the highest ids.
   * @throws {UnavailableError} If Apache ZooKeeper is requested but unavailable.
   */
  static async make(
    kinds: readonly ServerKind[],
    directory: string,
    settings: Settings = DEFAULT_SETTINGS,
    other: ServerKind = "kq",
    observers: readonly ServerKind[] = [],
  ): Promise<EnsembleProcesses> {
    const all = [...kinds, ...observers];
    const classPath = [...all, other].includes("zookeeper")
      ? await zookeeperClassPath()
      : "";
    const servers = all.map((kind, index) =>
      new ServerProcess(
        index + 1,
        kind,
        `${directory}/${index + 1}`,
        classPath,
      )
    );
    const lines = servers.map(({ id, serverLine }) =>
      serverLine + (id > kinds.length ? ":observer" : "")
    );
    for (const server of servers) server.configure(settings, lines);
    return new EnsembleProcesses(servers);
  }

  get ports(): number[] {
    return this.servers.map(({ clientPort }) => clientPort);
  }

  get running(): ServerProcess[] {
    return this.servers.filter(({ isRunning }) => isRunning);
  }

  /** Starts the stopped servers, and waits until all serve. */
  async start(limitMs = 60_000): Promise<void> {
    for (const server of this.servers) if (!server.isRunning) server.spawn();
    await Promise.all(
      this.servers.map((server) => server.untilServes(limitMs)),
    );
  }

  /** The leader. @throws If none is elected in time. */
  async leader(limitMs = 30_000): Promise<ServerProcess> {
    let leader!: ServerProcess;
    await waitUntil(
      async () => {
        for (leader of this.running) {
          if (await leader.mode() === "leader") return true;
        }
        return false;
      },
      "a leader",
      { timeoutMs: limitMs, intervalMs: 20 },
    );
    return leader;
  }

  async end(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.end()));
  }
}

/** @throws {UnavailableError} */
export async function zookeeperClassPath(): Promise<string> {
  // It is a dependency of Apache Kafka's broker.
  const classPath = await kafkaClassPath();
  if (classPath === null) {
    throw new UnavailableError(
      "Apache ZooKeeper takes Java 25, and Maven for the first run",
    );
  }
  return classPath;
}

/** The command that starts a server of Apache ZooKeeper. */
export function zookeeperCommand(
  classPath: string,
  configFile: string,
  javaOptions: readonly string[] = [],
  jvmFlags: readonly string[] = JVM_FLAGS,
): string[] {
  return [
    "java",
    ...jvmFlags,
    ...javaOptions,
    "-cp",
    classPath,
    ZOOKEEPER_MAIN,
    configFile,
  ];
}
