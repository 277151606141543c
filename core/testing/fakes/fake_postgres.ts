// PostgreSQL in a simulation: tables with a key, a WAL, one slot and one publication. It sends real
// `pgoutput` and `COPY` bytes. As in PostgreSQL, a crash takes the slot back to an earlier position, and
// an update lacks the long values that it has not changed.

import { ok } from "node:assert/strict";
import { readInt64 } from "../../platform/base/big_endian.ts";
import { concatBytes, encodeUtf8 } from "../../platform/base/bytes.ts";
import { type Clock, sleep } from "../../platform/host/host.ts";
import {
  type ChangeStream,
  type Decode,
  type Inspection,
  type Lsn,
  PostgresError,
  type PostgresSource,
  type Snapshot,
  type Table,
} from "../../platform/host/postgres.ts";
import {
  type Message,
  POSTGRES_EPOCH_US,
  type Tuple,
} from "../../tools/capture/messages.ts";

/** The first value is the key. */
export type Row = readonly string[];

const TEXT_TYPE = 25;
const LARGE_LENGTH = 100;
/** Small, so that a copy and a large transaction take several Kafka transactions. */
const MESSAGES_PER_READ = 5;
const READ_MS = 50;

function integer(value: number, size: number): Uint8Array {
  return Uint8Array.from(
    { length: size },
    (_, index) =>
      Number(BigInt(value) >> BigInt(8 * (size - 1 - index)) & 255n),
  );
}

function tupleParts(
  letter: string,
  tuple: Tuple | null,
): (string | Uint8Array)[] {
  return tuple === null ? [] : [
    letter,
    integer(tuple.length, 2),
    ...tuple.flatMap((text) =>
      text === undefined
        ? ["u"]
        : text === null
        ? ["n"]
        : ["t", integer(encodeUtf8(text).length, 4), text]
    ),
  ];
}

function outputParts(
  message: Exclude<Message, { kind: "keepalive" }>,
): (string | Uint8Array)[] {
  switch (message.kind) {
    case "begin":
      return [
        "B",
        integer(message.commitLsn, 8),
        integer(message.timeUs - POSTGRES_EPOCH_US, 8),
        integer(message.xid, 4),
      ];
    case "commit":
      return ["C", integer(0, 9), integer(message.endLsn, 8), integer(0, 8)];
    case "origin":
      return ["O", integer(message.lsn, 8), `${message.name}\0`];
    case "type":
      return ["Y", integer(1, 4), "public\0mood\0"];
    case "truncate":
      return [
        "T",
        integer(message.relationIds.length, 4),
        "\0",
        ...message.relationIds.map((id) => integer(id, 4)),
      ];
    case "relation":
      return [
        "R",
        integer(message.id, 4),
        `${message.schema}\0${message.name}\0${
          message.key === null ? "f" : "d"
        }`,
        integer(message.columns.length, 2),
        ...message.columns.flatMap(({ name, typeId, modifier }) => [
          integer(Number(message.key?.includes(name) ?? true), 1),
          `${name}\0`,
          integer(typeId, 4),
          integer(modifier, 4),
        ]),
      ];
    default:
      return [
        message.kind[0].toUpperCase(),
        integer(message.relationId, 4),
        ...tupleParts("K", message.before),
        ...tupleParts("N", message.after),
      ];
  }
}

export function encodeMessage(message: Message): Uint8Array {
  const lsn = integer("lsn" in message ? message.lsn : 0, 8);
  const parts = message.kind === "keepalive"
    ? ["k", lsn, integer(0, 8), integer(Number(message.wantsReply), 1)]
    : ["w", lsn, integer(0, 16), ...outputParts(message)];
  return concatBytes(
    parts.map((part) => typeof part === "string" ? encodeUtf8(part) : part),
  );
}

export class FakeTable {
  rows = new Map<string, Row>();
  columns = ["id", "version", "body"];

  constructor(readonly id: number, readonly name: string) {}

  describe(): Table {
    const { id, name } = this, schema = "public", key = ["id"];
    return {
      id,
      schema,
      name,
      kind: "r",
      ancestorIds: [],
      columns: this.columns.map((name) => ({
        name,
        typeId: TEXT_TYPE,
        modifier: -1,
        isNotNull: false,
        generated: null,
      })),
      columnNumbers: "",
      columnsVersion: "",
      key,
      isKeyDeferrable: false,
      leaves: [{
        id,
        schema,
        name,
        attachment: "",
        file: "",
        identity: "d",
        identityKey: key,
        isLogged: true,
      }],
      isOwner: true,
      mayRead: true,
      hasRowSecurity: false,
    };
  }
}

export class FakePostgres {
  readonly tables = new Map<string, FakeTable>();
  slot: { confirmedLsn: Lsn; savedLsn: Lsn; holder: Set<unknown> } | null =
    null;
  publication: { id: number; memberships: Map<FakeTable, string> } | null =
    null;
  isDown = false;
  lsn: Lsn = 1000;
  /** The committed transactions, with their messages. */
  wal: { commitLsn: Lsn; messages: Message[] }[] = [];
  #pending: Message[] = [];
  #crashCount = 0;
  #nextId = 100;

  constructor(private readonly clock: Clock, ...names: string[]) {
    for (const name of names) {
      this.tables.set(name, new FakeTable(this.#nextId++, name));
    }
  }

  /** Inserts, updates or deletes a row. Call `commit` before the next wait. */
  write(name: string, oldKey: string | null, row: Row | null): void {
    const table = this.tables.get(name)!,
      old = oldKey === null ? undefined : table.rows.get(oldKey);
    if (oldKey !== null) table.rows.delete(oldKey);
    if (row !== null) table.rows.set(row[0], row);
    this.#log(table, {
      kind: old === undefined ? "insert" : row === null ? "delete" : "update",
      lsn: this.lsn += 10,
      relationId: table.id,
      before: old === undefined || oldKey === row?.[0]
        ? null
        : old.map((text, index) => index === 0 ? text : null),
      after: row &&
        row.map((text, index) =>
          text.length >= LARGE_LENGTH && text === old?.[index]
            ? undefined
            : text
        ),
    });
  }

  truncate(name: string): void {
    const table = this.tables.get(name)!;
    table.rows.clear();
    this.#log(table, { kind: "truncate", relationIds: [table.id] });
  }

  addColumn(name: string, value: string): void {
    const table = this.tables.get(name)!;
    table.columns.push(`c${table.columns.length}`);
    for (const [key, row] of table.rows) table.rows.set(key, [...row, value]);
    this.commit();
  }

  /** Without changes, it only writes WAL, as a transaction on another table does. */
  commit(): void {
    const commitLsn = this.lsn += 10, endLsn = this.lsn += 10;
    if (this.#pending.length === 0) return;
    const begin: Message = {
      kind: "begin",
      commitLsn,
      timeUs: this.clock.wallMs() * 1000,
      xid: this.#nextId++,
    };
    this.wal.push({
      commitLsn,
      messages: [begin, ...this.#pending, { kind: "commit", endLsn }],
    });
    this.#pending = [];
  }

  /** Breaks all connections. Clear `isDown` to restart it. */
  crash(): void {
    this.isDown = true;
    this.#crashCount++;
    this.slot?.holder.clear();
    if (this.slot !== null) this.slot.confirmedLsn = this.slot.savedLsn;
  }

  checkpoint(): void {
    if (this.slot !== null) this.slot.savedLsn = this.slot.confirmedLsn;
  }

  /** @param clock The client's, so that its calls end when its machine is killed. */
  open(clock: Clock): PostgresSource {
    const crashCount = this.#crashCount, streams = new Set<unknown>();
    let isClosed = false;
    const call = async <T>(run: () => T, delayMs = 2): Promise<T> => {
      await sleep(clock, delayMs);
      if (!isClosed && !this.isDown && crashCount === this.#crashCount) {
        return run();
      }
      throw new PostgresError("08006", "PostgreSQL: the connection has ended");
    };
    return {
      inspect: (_, names) =>
        call(() => this.#inspect(names.map(({ name }) => name))),
      types: (ids) =>
        call(() =>
          ids.map(() => ({
            name: "text",
            isEnum: false,
            modifier: -1,
            element: null,
            delimiter: ",",
          }))
        ),
      isEmpty: () => call(() => false),
      execute: (sql) => call(() => this.#execute(sql)),
      createSlot: async (_, kind) => {
        const snapshot = await call(() => {
          this.commit();
          if (kind === "permanent") {
            this.slot = {
              confirmedLsn: this.lsn,
              savedLsn: this.lsn,
              holder: new Set(),
            };
          }
          return this.#snapshot(call);
        }, 100);
        return await call(() => snapshot, 100);
      },
      releaseSlot: () => call(() => this.slot?.holder.clear()),
      dropSlot: () => call(() => void (this.slot = null)),
      stream: (_, lsn, decode) =>
        call(() => {
          if (
            this.slot === null || this.slot.holder.size > 0
          ) {
            throw new PostgresError("55006", "the slot is missing or active");
          }
          const stream = this.#stream(
            Math.max(lsn, this.slot.confirmedLsn),
            decode,
            call,
          );
          streams.add(stream);
          this.slot.holder.add(stream);
          return stream;
        }),
      close: () => {
        isClosed = true;
        for (const stream of streams) this.slot?.holder.delete(stream);
      },
    };
  }

  #log(table: FakeTable, change: Message): void {
    if (!this.publication?.memberships.has(table)) return;
    const { id, schema, name, columns, key } = table.describe();
    if (this.#pending.findLast((each) => each.kind === "relation")?.id !== id) {
      this.#pending.push({ kind: "relation", id, schema, name, columns, key });
    }
    this.#pending.push(change);
  }

  #execute(sql: string): void {
    if (sql.startsWith("DROP")) return void (this.publication = null);
    const { memberships } = this.publication ??= {
      id: this.#nextId++,
      memberships: new Map(),
    };
    for (const [, name] of sql.matchAll(/ONLY public\."?([\w-]+)/g)) {
      if (sql.includes("DROP TABLE")) {
        memberships.delete(this.tables.get(name)!);
      } else memberships.set(this.tables.get(name)!, `${this.#nextId++}`);
    }
  }

  #inspect(names: readonly string[]): Inspection {
    const { slot, publication, lsn } = this;
    return {
      server: {
        version: 180_000,
        systemId: "1",
        database: "shop",
        user: "kq",
        timeMs: this.clock.wallMs(),
        flushedLsn: lsn,
        insertedLsn: lsn,
        walLevel: "logical",
        isStandby: false,
        synchronousStandbyNames: "",
        freeSlotCount: 5,
        mayReplicate: true,
        mayCreatePublication: true,
      },
      slot: slot && {
        database: "shop",
        confirmedLsn: slot.confirmedLsn,
        retainedBytes: lsn - slot.confirmedLsn,
        isInvalidated: false,
        activePid: slot.holder.size > 0 ? 7 : null,
      },
      publication: publication && {
        id: publication.id,
        version: "",
        isOwner: true,
        hasOptions: true,
        isForAllTables: false,
        tables: Array.from(
          publication.memberships,
          ([{ id, name }, membership]) => ({
            id,
            schema: "public",
            name,
            membership,
            isFiltered: false,
          }),
        ),
      },
      tables: names.map((name) => this.tables.get(name)?.describe() ?? null),
    };
  }

  #snapshot(call: <T>(run: () => T, delayMs?: number) => Promise<T>): Snapshot {
    const frozen = new Map(
      Array.from(
        this.tables,
        (
          [name, table],
        ) => [name, {
          table: table.describe(),
          rows: [...table.rows.values()],
        }],
      ),
    );
    return {
      lsn: this.lsn,
      nextXid: this.#nextId,
      lock: ({ name }) => call(() => frozen.get(name)!.table),
      copy: ({ name }, _, decode) => {
        const { rows } = frozen.get(name)!;
        const next = () =>
          rows.splice(0, MESSAGES_PER_READ).map((row) =>
            decode(encodeUtf8(`${row.join("\t")}\n`))
          );
        return {
          read: () => call(() => rows.length === 0 ? null : next(), READ_MS),
        };
      },
      unlock: () => call(() => {}),
      isBlocking: () => call(() => false),
      close: () => {},
    };
  }

  #stream<T>(
    lsn: Lsn,
    decode: Decode<T>,
    call: <T>(run: () => T, delayMs?: number) => Promise<T>,
  ): ChangeStream<T> {
    const slot = this.slot!, queue: Message[] = [];
    const stream: ChangeStream<T> = {
      read: (timeoutMs) =>
        call(() => {
          if (!slot.holder.has(stream)) {
            throw new PostgresError(
              "57P01",
              "PostgreSQL: an administrator has ended the connection",
            );
          }
          if (lsn < this.lsn) {
            for (
              const { commitLsn, messages } of this.wal
            ) if (commitLsn >= lsn) queue.push(...messages);
            queue.push({
              kind: "keepalive",
              lsn: lsn = this.lsn,
              wantsReply: false,
            });
          }
          return queue.splice(0, 2 * MESSAGES_PER_READ).map((message) =>
            decode(encodeMessage(message))
          );
        }, Math.min(timeoutMs, READ_MS)),
      send: (status) => {
        if (!slot.holder.has(stream)) return;
        const confirmedLsn = readInt64(status, 9);
        ok(
          confirmedLsn >= slot.confirmedLsn && confirmedLsn <= this.lsn,
          "a confirmed position is out of order",
        );
        slot.confirmedLsn = confirmedLsn;
      },
      close: () => Promise.resolve(void slot.holder.delete(stream)),
    };
    return stream;
  }
}
