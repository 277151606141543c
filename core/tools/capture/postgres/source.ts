// A `PostgresSource` on real connections: one for the catalog, and one for each snapshot or stream.

import type { Clock } from "../../../platform/host/host.ts";
import {
  type ChangeStream,
  type Decode,
  type Inspection,
  type Lsn,
  PostgresError,
  type PostgresSource,
  type Snapshot,
  type Table,
  type TableName,
  type ValueType,
} from "../../../platform/host/postgres.ts";
import {
  formatLsn,
  parseLsn,
  quoteName,
  quoteText,
  tableSql,
} from "../sql_text.ts";
import {
  copyLockKeys,
  inspectionQuery,
  tableQuery,
  type TypeRow,
  typesQuery,
} from "./catalog.ts";
import { PostgresConnection } from "./connection.ts";
import type { PostgresSettings } from "./settings.ts";

const TEXT: ValueType = {
  name: "text",
  isEnum: false,
  modifier: -1,
  element: null,
  delimiter: ",",
};
const LOCK_NOT_AVAILABLE = "55P03";
const FAILOVER_SLOTS_VERSION = 170_000;

export class ConnectedSource implements PostgresSource {
  readonly #open = new Set<PostgresConnection>();
  #catalog: PostgresConnection | null = null;
  #isClosed = false;

  constructor(
    private readonly clock: Clock,
    private readonly settings: PostgresSettings,
  ) {}

  async inspect(
    slot: string,
    tables: readonly TableName[],
  ): Promise<Inspection> {
    return await this.#value(inspectionQuery(slot, tables));
  }

  async types(ids: readonly number[]): Promise<ValueType[]> {
    const rows = new Map(
      (await this.#query<TypeRow>(typesQuery(ids))).map((row) => [row.id, row]),
    );
    const typeOf = (id: number): ValueType => {
      const row = rows.get(id);
      if (row === undefined) return TEXT;
      if (row.baseId === 0) {
        return {
          ...row,
          element: row.elementId === 0 ? null : typeOf(row.elementId),
        };
      }
      const base = typeOf(row.baseId);
      return row.modifier === -1 ? base : { ...base, modifier: row.modifier };
    };
    return ids.map(typeOf);
  }

  async isEmpty(tableId: number): Promise<boolean> {
    try {
      return await this.#value(
        `select pg_relation_size(${tableId}::oid) is not distinct from 0 as value`,
      );
    } catch (error) {
      if (error instanceof PostgresError && error.code === LOCK_NOT_AVAILABLE) {
        return false;
      }
      throw error;
    }
  }

  async execute(sql: string): Promise<void> {
    await this.#query(sql);
  }

  async createSlot(
    slot: string,
    kind: "permanent" | "temporary",
  ): Promise<Snapshot> {
    const version = await this.#value<number>(
      "select current_setting('server_version_num')::int as value",
    );
    const connection = await this.#connect("replication");
    const { pid } = connection;
    const definition = kind === "temporary"
      ? `kq_copy_${pid} TEMPORARY LOGICAL pgoutput USE_SNAPSHOT`
      : `${slot} LOGICAL pgoutput ${
        version >= FAILOVER_SLOTS_VERSION
          ? "(SNAPSHOT 'use', FAILOVER true)"
          : "USE_SNAPSHOT"
      }`;
    await connection.query(
      `select pg_try_advisory_lock_shared(${copyLockKeys(slot)})`,
    );
    // Its waits for other transactions and for locks block no statement.
    await connection.query("set lock_timeout = 0");
    await connection.query("begin read only isolation level repeatable read");
    const [created] = await connection.query<{ consistent_point: string }>(
      `CREATE_REPLICATION_SLOT ${definition}`,
      Infinity,
    );
    const [{ xid }] = await connection.query<{ xid: string }>(
      "select pg_snapshot_xmax(pg_current_snapshot()) as xid",
    );
    // A rollback to the savepoint releases a table's lock, and keeps the snapshot.
    await connection.query("savepoint unlocked");
    return {
      lsn: parseLsn(created.consistent_point),
      nextXid: Number(xid) % 2 ** 32,
      lock: async (table) => {
        // The query locks each partition too, but reads no row.
        await connection.query(
          `select from ${tableSql(table)} where random() < 0 limit 0`,
          Infinity,
        );
        const rows = await connection.query<{ value: Table }>(
          tableQuery(quoteText(table.schema), quoteText(table.name)),
        );
        return rows[0]?.value ?? null;
      },
      copy: (table, columns, decode) =>
        connection.copy(
          `copy (select ${
            columns.map(({ name }) => quoteName(name)).join()
          } from ${table.kind === "p" ? "" : "only "}${
            tableSql(table)
          }) to stdout`,
          decode,
        ),
      unlock: async () => void await connection.query("rollback to unlocked"),
      isBlocking: () =>
        this.#value(
          `select exists (select from pg_locks where not granted and ${pid} = any (pg_blocking_pids(pid))) as value`,
        ),
      close: () => connection.close(),
    };
  }

  async releaseSlot(slot: string): Promise<void> {
    await this.#query(
      `select pg_terminate_backend(active_pid, 5000) from pg_replication_slots where slot_name = ${
        quoteText(slot)
      }`,
    );
  }

  async dropSlot(slot: string): Promise<void> {
    await this.#query(`select pg_drop_replication_slot(${quoteText(slot)})`);
  }

  async stream<T>(
    slot: string,
    lsn: Lsn,
    decode: Decode<T>,
  ): Promise<ChangeStream<T>> {
    const connection = await this.#connect("replication");
    return connection.copy(
      `START_REPLICATION SLOT ${slot} LOGICAL ${
        formatLsn(lsn)
      } (proto_version '1', publication_names '${slot}')`,
      decode,
    );
  }

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#open) connection.close();
  }

  async #connect(kind: "sql" | "replication"): Promise<PostgresConnection> {
    const connection = await PostgresConnection.open(
      this.clock,
      this.settings,
      kind,
    );
    for (const each of this.#open) if (each.isClosed) this.#open.delete(each);
    this.#open.add(connection);
    if (this.#isClosed) connection.close();
    return connection;
  }

  async #query<Row>(sql: string): Promise<Row[]> {
    if (this.#catalog === null || this.#catalog.isClosed) {
      this.#catalog = await this.#connect("sql");
    }
    return await this.#catalog.query(sql);
  }

  async #value<T>(sql: string): Promise<T> {
    return (await this.#query<{ value: T }>(sql))[0].value;
  }
}
