// What kq topic erase does to the copies that kq has made: dead letters, and the state of stream
// applications and SQL queries.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import {
  type KeyValueStore,
  serdes,
  streamsBuilder,
} from "../../core/processing/streams/mod.ts";
import type {
  Runnable,
  Streams,
} from "../../core/processing/streams/runtime/streams.ts";
import {
  ErasureWorld,
  hasSecret,
  SECRET,
} from "../../core/testing/fixtures/erasure_world.ts";
import type { MemoryDatabases } from "../../core/testing/fixtures/memory_databases.ts";
import { SimSqlServer } from "../../core/testing/fixtures/sim_sql_server.ts";
import { StreamsInstance } from "../../core/testing/fixtures/streams_fixture.ts";

const TEXT = { key: serdes.string, value: serdes.string };
const BUYS = `ada:${SECRET}\nbob:b\n`;

function test(
  name: string,
  body: (world: ErasureWorld) => Promise<void>,
): void {
  Deno.test(name, () => {
    const world = new ErasureWorld(1, 1, {
      "share.coordinator.state.topic.num.partitions": "1",
      "errors.deadletterqueue.topic.name.prefix": "",
    });
    return world.run(async () => {
      await world.kq("topic create buys out -p 1");
      await body(world);
    });
  });
}

/** @returns The standard error of a run that succeeds. */
async function erase(world: ErasureWorld, line: string): Promise<string> {
  const { exitCode, stderr } = await world.attempt(`topic erase ${line} --yes`);
  equal(exitCode, 0, stderr);
  return stderr;
}

/** The values of each key so far, joined, in a cached store. */
function history(): Runnable {
  const builder = streamsBuilder(TEXT);
  builder.stream("buys").groupByKey()
    .reduce((value, before) => `${before}+${value}`, { store: "all" })
    .toStream().to("out");
  return builder.build();
}

function valuesOf(streams: Streams, store = "all"): (string | null)[] {
  const values = streams.store<KeyValueStore<string, string>>(store);
  return ["ada", "bob"].map((key) => values.get(key) ?? null);
}

/** Whether a database has the secret. Their process must have ended. */
function storesSecret(databases: MemoryDatabases): boolean {
  return databases.paths().some((path) => {
    const database = databases.open(path);
    const range = { from: null, to: null, isDescending: false, countMax: 1000 };
    const entries = database.tables().flatMap((table) =>
      database.range(table, range)
    );
    database.close();
    return entries.flat().some(hasSecret);
  });
}

for (const guarantee of ["at_least_once", "exactly_once_v2"]) {
  test(`a running application forgets a key, also one that is only in its cache (${guarantee})`, async (world) => {
    const instance = new StreamsInstance(world, "app", 1);
    const streams = await instance.run(history(), {
      "processing.guarantee": guarantee,
      ...guarantee === "at_least_once" && { "commit.interval.ms": "600000" },
    });
    await world.kq("produce buys -k :", BUYS);
    await world.sleep(2000);
    deepEqual(valuesOf(streams), [SECRET, "b"]);
    await erase(world, "buys --key ada");
    deepEqual(valuesOf(streams), [null, "b"]);
    // The command that the warning names.
    match(
      await erase(world, "buys --key ada"),
      /results to out; erase them with kq topic erase buys out --key ada\n/,
    );
    doesNotMatch(await erase(world, "buys out --key ada"), /is stopped/);
    await world.kq("produce buys -k :", "ada:new\nbob:c\n");
    await world.sleep(2000);
    equal(valuesOf(streams)[0], "new");
    equal(valuesOf(streams)[1]!.length, 3);
    await streams.close();
    deepEqual(world.secretFiles(), []);
    equal(storesSecret(instance.databases), false);
    deepEqual(instance.warnings, []);
  });
}

test("a stopped application and a standby forget, and only once", async (world) => {
  const instances = [1, 2].map((seed) =>
    new StreamsInstance(world, `app${seed}`, seed)
  );
  const config = { "num.standby.replicas": "1" };
  const [active, standby] = await Promise.all(
    instances.map((each) => each.run(history(), config)),
  );
  await world.kq("produce buys -k :", BUYS);
  await world.sleep(40_000);
  await erase(world, "buys out --key bob");
  await world.sleep(10_000);
  await Promise.all([active.close(), standby.close()]);
  ok(instances.every(({ databases }) => storesSecret(databases)));
  match(
    await erase(world, "buys out --key ada"),
    /app is stopped, and its state directory may have the records/,
  );
  deepEqual(world.secretFiles(), []);
  for (const instance of instances) {
    const restored: number[] = [];
    for (let run = 0; run < 2; run++) {
      const streams = await instance.run(history(), config, {
        onRestore: () => void restored.push(run),
      });
      deepEqual(valuesOf(streams), [null, null]);
      await streams.close();
    }
    deepEqual([...new Set(restored)], [0]);
    equal(storesSecret(instance.databases), false);
  }
});

test("a global table forgets, and a store without a changelog is kept and named", async (world) => {
  const builder = streamsBuilder(TEXT);
  await world.kq("topic create people -p 1");
  builder.globalTable("people", { store: "people" });
  builder.stream("buys").groupByKey()
    .reduce((value) => value, { store: "all", changelog: false });
  const instance = new StreamsInstance(world, "app", 1);
  const streams = await instance.run(builder.build());
  for (const topic of ["people", "buys"]) {
    await world.kq(`produce ${topic} -k :`, BUYS);
  }
  await world.sleep(2000);
  await erase(world, "people buys --key ada");
  await world.sleep(5000);
  deepEqual(valuesOf(streams, "people"), [null, "b"]);
  deepEqual(valuesOf(streams), [SECRET, "b"]);
  match(instance.warnings.join("\n"), /store all has no changelog/);
  await streams.close();
});

test("a number that may be another id is erased only with --force", async (world) => {
  const builder = streamsBuilder(TEXT);
  builder.stream("buys").groupBy((product) => product, { name: "products" })
    .count({ store: "sold", cache: false });
  const streams = await new StreamsInstance(world, "app", 1).run(
    builder.build(),
  );
  for (const line of ["42:7", "9:42"]) {
    await world.kq("produce buys -k :", line);
    await world.sleep(2000);
  }
  await streams.close();
  const { exitCode, stderr } = await world.attempt(
    "topic erase buys --key 42 --yes",
  );
  equal(exitCode, 3, stderr);
  match(stderr, /pass --exclude app-sold-changelog/);
  await erase(world, "buys --key 42 --exclude app-.*");
  deepEqual(world.stored(1, "app-sold-changelog").map(({ key }) => key), [
    "7",
    "42",
  ]);
});

test("a number is not erased where it is another customer's order, or a product", async (world) => {
  await world.kq("topic create pays -p 1");
  const server = await new SimSqlServer(world).start();
  await server.run(`
    SET 'auto.offset.reset'='earliest';
    CREATE STREAM buys (id INT, who INT, item INT, home STRING) WITH (kafka_topic='buys', value_format='JSON');
    CREATE STREAM pays (id INT, cents INT) WITH (kafka_topic='pays', value_format='JSON');
    CREATE TABLE homes WITH (key_format='JSON') AS SELECT who, item, LATEST_BY_OFFSET(home) AS home FROM buys GROUP BY who, item;
    CREATE TABLE sold AS SELECT item, COUNT(*) AS n FROM buys GROUP BY item;
    CREATE STREAM paid AS SELECT b.id, who, home FROM buys b JOIN pays p WITHIN 1 HOUR ON b.id = p.id;
    CREATE STREAM whole AS SELECT * FROM buys b JOIN pays p WITHIN 1 HOUR ON b.id = p.id;`);
  for (const [id, who, item] of [[7, 42, 42], [42, 9, 1], [8, 9, 42]]) {
    const home = who === 42 ? SECRET : "3 Oak Lane";
    await world.kq("produce buys", JSON.stringify({ id, who, item, home }));
    await world.sleep(20_000);
    await world.kq("produce pays", JSON.stringify({ id, cents: 5 }));
  }
  await world.sleep(20_000);
  const request = "topic erase buys --where value.who==42 --yes";
  const first = await world.attempt(`${request} --exclude _conf.*`);
  equal(first.exitCode, 3, first.stderr);
  const [, outputs] = /same run with kq topic erase buys (.*) --where/
    .exec(first.stderr)!;
  const second = await world.attempt(`${request} ${outputs}`);
  equal(second.exitCode, 3, second.stderr);
  const doubtful = second.stderr.match(/(?<=pass --exclude )\S+/g)!;
  // The item 42, and the payment of the order 42.
  for (const topic of doubtful) match(topic, /SOLD|JOINOTHER/);
  await erase(
    world,
    `buys ${outputs} --where value.who==42 --exclude ${doubtful.join("|")}`,
  );
  deepEqual(
    (await server.pull("SELECT * FROM sold;")).rows.toSorted(),
    ["1,1", "42,2"],
  );
  equal((await server.pull("SELECT * FROM homes;")).rows.length, 2);
  await server.close();
  const joined = (await world.kq("topic list -o name")).match(/.*JOINTHIS.*/g)!;
  for (const topic of ["PAID", "WHOLE", ...joined]) {
    equal(
      world.stored(1, topic).filter(({ value }) => value?.includes("Oak"))
        .length,
      2,
      topic,
    );
  }
  deepEqual(world.secretFiles(), []);
});

test("copies of Avro values are found under other keys, and a row that stays is named", async (world) => {
  await world.kq("topic create pays -p 1");
  world.writeFile(
    "/buy.avsc",
    JSON.stringify({
      type: "record",
      name: "Buy",
      fields: ["id", "who", "item", "home"].map((name) => ({
        name,
        type: /id|who/.test(name) ? "int" : "string",
      })),
    }),
  );
  for (const [id, who, home] of [[42, 9, "3 Oak Lane"], [7, 42, SECRET]]) {
    await world.kq(
      "produce buys --schema /buy.avsc",
      JSON.stringify({ id, who, item: "green tea in a box", home }),
    );
    await world.sleep(1000);
    await world.kq("produce pays", JSON.stringify({ id }));
  }
  const server = await new SimSqlServer(world).start();
  await server.run(`
    SET 'auto.offset.reset'='earliest';
    CREATE STREAM buys WITH (kafka_topic='buys', value_format='AVRO');
    CREATE STREAM pays (id INT) WITH (kafka_topic='pays', value_format='JSON');
    CREATE TABLE homes AS SELECT id, LATEST_BY_OFFSET(home) AS home FROM buys GROUP BY id;
    CREATE STREAM paid AS SELECT b.id, item, home FROM buys b JOIN pays p WITHIN 1 HOUR ON b.id = p.id;`);
  await world.sleep(40_000);
  const stderr = await erase(
    world,
    "buys HOMES PAID --where value.who==42 --exclude .*(JOINOTHER|right).*",
  );
  doesNotMatch(stderr, /green tea/);
  const [, remedy] = /under other keys; .* with kq topic erase (.*)/
    .exec(stderr)!;
  await erase(world, remedy);
  deepEqual((await server.pull("SELECT * FROM homes;")).rows, [
    "42,3 Oak Lane",
  ]);
  await server.close();
  equal(world.stored(1, "PAID").length, 1);
  deepEqual(world.secretFiles(), []);
});

test("--key leaves the same number in an output with other keys", async (world) => {
  const builder = streamsBuilder(TEXT);
  builder.stream("buys").selectKey((order) => order).to("out");
  const streams = await new StreamsInstance(world, "app", 1)
    .run(builder.build());
  await world.kq("produce buys -k :", "42:7");
  await world.sleep(2000);
  await world.kq("produce buys -k :", "9:42");
  await streams.close();
  const { exitCode, stderr } = await world.attempt(
    "topic erase buys out --key 42 --yes",
  );
  equal(exitCode, 3, stderr);
  match(stderr, /pass --exclude out\n/);
});

for (const where of ["key.id==42", "value.id==42"]) {
  test(`${where} erases the aggregate of an Avro key`, async (world) => {
    world.writeFile(
      "/key.avsc",
      '{"type":"record","name":"K","fields":[{"name":"id","type":"long"}]}',
    );
    await world.kq("schema register buys-key /key.avsc");
    const builder = streamsBuilder({ key: serdes.bytes, value: serdes.string });
    builder.stream("buys").mapValues((value) => JSON.parse(value).home)
      .groupByKey().reduce((value) => value, { store: "all" });
    const streams = await new StreamsInstance(world, "app", 1)
      .run(builder.build());
    await world.kq(
      "produce buys -i jsonl --key-field id",
      `{"id":42,"home":"${SECRET}"}\n{"id":9,"home":"b"}`,
    );
    await world.sleep(2000);
    await streams.close();
    await erase(world, `buys --where ${where}`);
    deepEqual(world.secretFiles(), []);
    ok(world.stored(1, "app-all-changelog").some(({ value }) => value === "b"));
  });
}

test("an application that keeps its state is named, and its topics stay", async (world) => {
  const streams = await new StreamsInstance(world, "app", 1)
    .run(history(), { "client.id": "app-StreamThread-1" });
  await world.kq("produce buys -k :", BUYS);
  await world.sleep(2000);
  match(
    await erase(world, "buys --key ada"),
    /app does not notice erasures.* kq topic erase buys app-all-changelog --key ada,/,
  );
  ok(
    world.stored(1, "app-all-changelog").some(({ value }) => value === SECRET),
  );
  await streams.close();
});

test("dead letters are erased, also after their job has expired", async (world) => {
  await world.kq("produce buys -k :", BUYS + BUYS);
  await world.kq(
    "topic create failed -c errors.deadletterqueue.group.enable=true",
  );
  await world.kq(
    "config set group g share.auto.offset.reset=earliest errors.deadletterqueue.topic.name=failed errors.deadletterqueue.copy.record.enable=true",
  );
  await world.kq(
    "kafka-console-share-consumer.sh --bootstrap-server b1:9092 --topic buys --group g --max-messages 4 --reject",
  );
  await world.sleep(5000);
  await world.kq("topic purge buys --before 2 --yes");
  match(
    await erase(world, "buys -s 3 -e 4"),
    /erased 2 records of buys, failed/,
  );
  match(
    await erase(world, "buys --key ada"),
    /erased 3 records of buys, failed/,
  );
  deepEqual(world.stored(1, "failed").map(({ key }) => key), ["bob"]);
  deepEqual(world.secretFiles(), []);
});

for (
  const selection of ["--key ada", "--where value.who==ada", `--grep ${SECRET}`]
) {
  test(`SQL tables, windows and joins forget what ${selection} selects`, async (world) => {
    await world.kq("topic create ships -p 1");
    const server = await new SimSqlServer(world).start();
    await server.run(`
      SET 'auto.offset.reset'='earliest';
      CREATE STREAM buys (who STRING, home STRING, n INT) WITH (kafka_topic='buys', value_format='JSON');
      CREATE STREAM ships (who STRING, n INT) WITH (kafka_topic='ships', value_format='JSON');
      CREATE TABLE spend AS SELECT who, LATEST_BY_OFFSET(home) AS home, SUM(n) AS n FROM buys GROUP BY who;
      CREATE TABLE hourly AS SELECT who, LATEST_BY_OFFSET(home) AS home FROM buys
        WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY who;
      CREATE TABLE big AS SELECT * FROM spend WHERE n > 0;
      CREATE STREAM sent AS SELECT * FROM buys b LEFT JOIN ships s WITHIN 1 HOUR GRACE PERIOD 1 MINUTE ON b.n = s.n;`);
    const buy = (who: string, home: string | null, n: number) =>
      world.kq(
        "produce buys -i jsonl --key-field who",
        JSON.stringify({ who, home, n }),
      );
    const rows = async (table: string) =>
      (await server.pull(`SELECT who, home FROM ${table};`)).rows;
    await buy("ada", SECRET, 20);
    await buy("bob", "b", 75);
    await world.sleep(40_000);
    for (const table of ["spend", "hourly", "big"]) {
      deepEqual(await rows(table), [`ada,${SECRET}`, "bob,b"]);
    }
    const stderr = await erase(world, `buys ${selection}`);
    for (const table of ["spend", "hourly", "big"]) {
      deepEqual(await rows(table), ["bob,b"]);
      match(stderr, new RegExp(`have written results to [^;]*${table}`, "i"));
    }
    doesNotMatch(
      await erase(world, `buys SPEND HOURLY BIG SENT ${selection} --force`),
      /have written/,
    );
    await buy("ada", null, 1);
    await world.sleep(40_000);
    deepEqual((await server.pull("SELECT * FROM spend;")).rows, [
      "ada,,1",
      "bob,b,75",
    ]);
    await server.catchUp();
    await server.close();
    deepEqual(world.secretFiles(), []);
    equal(storesSecret(server.databases), false);
  });
}

test("a SQL server empties the file of a table that no query reads again", async (world) => {
  const server = await new SimSqlServer(world).start();
  await server.run(
    "CREATE SOURCE TABLE buys (who STRING PRIMARY KEY, home STRING) WITH (kafka_topic='buys', value_format='KAFKA');",
  );
  await world.kq("produce buys -k :", BUYS);
  equal((await server.pull("SELECT * FROM buys;")).rows.length, 2);
  await server.close();
  ok(storesSecret(server.databases));
  await erase(world, "buys --key ada");
  const next = await new SimSqlServer(world, server.databases).start();
  await next.catchUp();
  await next.close();
  equal(storesSecret(server.databases), false);
});
