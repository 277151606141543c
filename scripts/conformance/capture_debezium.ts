// Debezium and `kq capture --format debezium` read the same changes from two slots, with TLS and SCRAM.
// Their records must be equal, except for times, versions, and what identifies a snapshot or a Connect task.
//
// usage: scripts/deno run -A scripts/conformance/capture_debezium.ts [debian|latest]

import { equal } from "node:assert/strict";
import { eventually } from "../../core/testing/wait_until.ts";
import { freePort } from "../harness/brokers/single_broker.ts";
import {
  CaptureSite,
  PASSWORD,
  type TextRecord,
} from "../harness/capture_site.ts";
import { connectClassPath } from "../harness/java/apache_kafka.ts";
import {
  callConnector,
  connectorConfig,
  startWorker,
} from "../harness/java/debezium.ts";
import type { PostgresBuild } from "../harness/postgres.ts";
import {
  EXTENSIONS_SQL,
  typeRowsSql,
  TYPES_TABLE_SQL,
} from "../harness/postgres_types.ts";
import { UnavailableError } from "../harness/unavailable.ts";

const TABLES = ["orders", "types", "whole"];
const LARGE =
  "(select string_agg(md5(n::text), '') from generate_series(1, 300) n)";
const COLUMNS =
  `(region text, id int8, n int not null, name text not null, flag bool not null, amount numeric(10,2) not null,
  day date not null, time timestamptz not null, token uuid not null, document jsonb not null, note text, body text, bytes bytea, tags text[],
  primary key (id, region))`;
const insert = (table: string, id: number): string =>
  `insert into ${table} values ('eu', ${id}, 1, 'ada', true, 1.5, '2026-01-02', '2026-01-02 00:00Z', gen_random_uuid(), '{}', null,
    ${LARGE}, ${LARGE}::bytea, array[${LARGE}])`;

/** Each field of a record by its path. Integers keep their digits. */
function fieldsOf({ key, value, headers }: TextRecord): Map<string, string> {
  const fields = new Map<string, string>([["key", key]]);
  const add = (path: string, item: unknown): void => {
    if (typeof item !== "object" || item === null) {
      return void fields.set(path, JSON.stringify(item));
    }
    fields.set(`${path} fields`, Object.keys(item).join());
    for (const [name, member] of Object.entries(item)) {
      add(`${path}.${name}`, member);
    }
  };
  add(
    "value",
    JSON.parse(
      value ?? "null",
      (_, item, context?: { source?: string }) =>
        typeof item === "number" ? `#${context!.source}` : item,
    ),
  );
  for (const [name, text] of Object.entries(headers)) {
    if (!name.startsWith("__debezium.context.")) fields.set(name, text);
  }
  const isCopied = fields.get("value.op") === '"r"';
  for (const [path, text] of fields) {
    if (
      /^value\.(ts_.s|source\.version)$/.test(path) ||
      isCopied && /^value\.source\.(ts_.s|lsn|txId|sequence)$/.test(path)
    ) {
      fields.set(path, text === "null" ? text : "set");
    }
  }
  // The position of the previous commit depends on the empty transactions that each slot has seen.
  fields.set(
    "value.source.sequence",
    fields.get("value.source.sequence")?.replace(/.*,/, "") ?? "",
  );
  return fields;
}

const classPath = await connectClassPath();
if (classPath === null) {
  throw new UnavailableError("it needs Java, and Maven to fetch Kafka Connect");
}
let [passed, failed] = [0, 0];
for (
  const build of Deno.args.length > 0
    ? Deno.args as PostgresBuild[]
    : ["debian", "latest"] as const
) {
  await using site = new CaptureSite();
  await site.start(build);
  const restPort = freePort(),
    worker = startWorker({
      classPath,
      work: site.work,
      bootstrap: site.bootstrap,
      restPort,
    });
  site.processes.push(worker);
  await site.postgres.sql(EXTENSIONS_SQL);
  await site.sql(
    `${TYPES_TABLE_SQL}; ${
      typeRowsSql(1)
    }; create table orders ${COLUMNS}; create table whole ${COLUMNS};
    alter table whole replica identity full; ${
      [1, 2].flatMap((id) => [insert("orders", id), insert("whole", id)]).join(
        ";",
      )
    }`,
  );
  await callConnector(worker, restPort, "PUT", "shop/config", {
    ...connectorConfig(site.postgresPort, "shop"),
    "database.user": "kq",
    "database.password": PASSWORD,
    "database.sslmode": "verify-full",
    "database.sslrootcert": `${site.work}/ca.pem`,
    "publication.autocreate.mode": "filtered",
    // Both write the topics shop.public.TABLE, so Debezium's get another name.
    "transforms": "rename",
    "transforms.rename.type": "org.apache.kafka.connect.transforms.RegexRouter",
    "transforms.rename.regex": "(.*)",
    "transforms.rename.replacement": "debezium.$1",
  });
  const compare = async (): Promise<void> => {
    await site.must(
      `capture URL --name shop --format debezium --until-end --table ${
        TABLES.join(" --table ")
      }`,
    );
    for (const topic of TABLES.map((table) => `shop.public.${table}`)) {
      const ours = await site.records(topic);
      const theirs = await eventually(async () => {
        const records = await site.records(`debezium.${topic}`);
        equal(
          records.length,
          ours.length,
          `${topic}: Debezium has ${records.length} records, and kq ${ours.length}`,
        );
        return records;
      }, { timeoutMs: 90_000, intervalMs: 500 });
      for (const [index, record] of ours.entries()) {
        const [a, b] = [record, theirs[index]].map(fieldsOf);
        const paths = [...new Set([...a.keys(), ...b.keys()])].filter((path) =>
          a.get(path) !== b.get(path)
        );
        for (const path of paths) {
          console.log(
            `FAIL ${build} ${topic} ${index} ${path}: kq ${
              a.get(path)?.slice(0, 999)
            }, Debezium ${b.get(path)?.slice(0, 999)}`,
          );
        }
        if (paths.length === 0) passed++;
        else failed++;
      }
    }
  };
  await compare();
  await site.sql(
    `${
      typeRowsSql(11)
    }; update types set int2 = 7 where id = 1; delete from types where id = 2`,
  );
  for (const table of ["orders", "whole"]) {
    await site.sql(
      `${insert(table, 3)}; update ${table} set n = 2 where id = 1`,
    );
    await site.sql(`update ${table} set id = 4 where id = 2`);
    await site.sql(`delete from ${table} where id = 3; truncate ${table}`);
    await site.sql(`alter table ${table} add extra int; ${insert(table, 5)}`);
  }
  await compare();
  site.hasPassed = failed === 0;
}
console.log(`${passed} passed, ${failed} failed, 0 skipped`);
Deno.exitCode = failed === 0 ? 0 : 1;
