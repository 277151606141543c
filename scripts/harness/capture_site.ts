// A broker, a PostgreSQL with TLS and SCRAM, and captures between them.

import { deepEqual, equal } from "node:assert/strict";
import { createAdmin } from "../../core/client/admin.ts";
import { recordsOfTopic } from "../../core/client/batches/fetch_batches.ts";
import { refresh } from "../../core/client/topic_lookups.ts";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import {
  type CommandResult,
  runCommand,
} from "../../core/testing/fixtures/command_world.ts";
import { untilStable } from "../../core/tools/capture/state.ts";
import {
  type Broker,
  freePort,
  startKq,
  type StartOptions,
} from "./brokers/single_broker.ts";
import { KqProcess } from "./kq_process.ts";
import {
  type Postgres,
  type PostgresBuild,
  startPostgres,
} from "./postgres.ts";
import type { ManagedProcess } from "./process.ts";

export const PASSWORD = "s3cret/p@ss:word";

export interface TextRecord {
  readonly key: string;
  readonly value: string | null;
  readonly headers: Readonly<Record<string, string>>;
}

export class CaptureSite implements AsyncDisposable {
  readonly work: string = Deno.makeTempDirSync({ prefix: "kq-capture-" });
  readonly brokerPort: number = freePort();
  readonly postgresPort: number = freePort();
  /** They end with the site. */
  readonly processes: ManagedProcess[] = [];
  /** Set it to delete the site's folder at the end. */
  hasPassed = false;
  postgres!: Postgres;
  broker!: Broker;

  /** @param startServer `startKq` or `startKafka`. */
  constructor(
    private readonly startServer: (options: StartOptions) => Promise<Broker> =
      startKq,
  ) {}

  /** The user `kq` may replicate, and is a member of the role `app`, which owns what `sql` creates. */
  async start(
    build: PostgresBuild,
    settings: readonly string[] = [],
  ): Promise<void> {
    this.postgres = await startPostgres(this.work, this.postgresPort, {
      build,
      isSecure: true,
      settings,
    });
    await this.postgres.sql(`
      create role app; grant create on database postgres to app; grant all on schema public to app;
      create role kq login replication password '${PASSWORD}' in role app`);
    await this.startBroker();
  }

  get url(): string {
    const query = `sslmode=verify-full&sslrootcert=${this.work}/ca.pem`;
    return `postgres://kq:${
      encodeURIComponent(PASSWORD)
    }@127.0.0.1:${this.postgresPort}/postgres?${query}`;
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.brokerPort}`;
  }

  async startBroker(): Promise<void> {
    const settings = { "group.initial.rebalance.delay.ms": "0" };
    this.broker = await this.startServer({
      work: this.work,
      port: this.brokerPort,
      settings,
    });
    this.processes.push(this.broker.process);
  }

  sql(text: string): Promise<string> {
    return this.postgres.sql(`set role app; ${text}`);
  }

  /** Runs a command in this process. The word `URL` stands for the database. */
  kq(line: string, env: Record<string, string> = {}): Promise<CommandResult> {
    return runCommand(this.#words(line), { env });
  }

  async must(line: string): Promise<CommandResult> {
    const result = await this.kq(line);
    equal(result.exitCode, 0, `kq ${line}: ${result.stderr}`);
    return result;
  }

  /** Starts a command as a process, which appends its output to `NAME.log`. */
  spawn(line: string, name = "capture"): ManagedProcess {
    const log = `${this.work}/${name}.log`;
    this.processes.push(
      new KqProcess(this.#words(line), { out: log, err: log }),
    );
    return this.processes.at(-1)!;
  }

  log(name = "capture"): string {
    return Deno.readTextFileSync(`${this.work}/${name}.log`);
  }

  /** The committed records of a topic. */
  async records(topic: string): Promise<TextRecord[]> {
    const admin = createAdmin(denoHost(), {
      "bootstrap.servers": this.bootstrap,
    });
    try {
      await refresh(admin, [topic]);
      await untilStable(admin, topic, 1000);
      return await Array.fromAsync(
        recordsOfTopic(admin, topic),
        ({ key, value, headers }) => ({
          key: decodeUtf8(key!),
          value: value && decodeUtf8(value),
          headers: Object.fromEntries(
            headers.map(({ key, value }) => [key, decodeUtf8(value!)]),
          ),
        }),
      );
    } finally {
      admin.close();
    }
  }

  /** PostgreSQL judges whether the newest value of each key, read as a row, is exactly the table's content. */
  async expectEqual(table: string, topic: string = table): Promise<void> {
    const newest = new Map(
      (await this.records(topic)).map(({ key, value }) => [key, value]),
    );
    const values = [...newest.values()].filter((value) => value !== null),
      file = `${this.work}/rows.json`;
    await Deno.writeTextFile(file, `[${values.join()}]`);
    const differences = await this.postgres.sql(`
      with topic as (select t::text as r from json_populate_recordset(null::${table}, pg_read_file('${file}')::json) t),
        source as (select t::text as r from ${table} t)
      (select 'only in the topic: ' || left(r, 2000) from (table topic except all table source) a limit 3) union all
      (select 'only in the table: ' || left(r, 2000) from (table source except all table topic) b limit 3)`);
    equal(differences, "", `${table}: ${differences}`);
    const columns = await this.postgres.sql(
      `select attname from pg_attribute where attrelid = '${table}'::regclass and attnum > 0 and not attisdropped order by attnum`,
    );
    const found = new Set(
      values.map((value) => Object.keys(JSON.parse(value)).join("\n")),
    );
    deepEqual([...found].filter((each) => each !== columns), []);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.processes.map((each) => each.end("SIGKILL")));
    // SIGQUIT is PostgreSQL's immediate shutdown, which also ends its children.
    await this.postgres?.process.end("SIGQUIT");
    if (this.hasPassed) await Deno.remove(this.work, { recursive: true });
    else console.log(`the logs are in ${this.work}`);
  }

  #words(line: string): string[] {
    return [
      ...line.split(" ").map((word) => word === "URL" ? this.url : word),
      "-b",
      this.bootstrap,
    ];
  }
}
