// Without a flag, a read returns the records that were asked for, and no others.

import { deepEqual, equal, match } from "node:assert/strict";
import { createProducer } from "../../core/client/producer.ts";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";
import { run } from "../../core/tools/cli/run.ts";
import { commands } from "../mod.ts";

Deno.test("aborted records appear only with read_uncommitted", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    const producer = createProducer(cluster.terminal.host, {
      "bootstrap.servers": "b1:9092",
      "transactional.id": "pay",
    });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.send({ topic: "t", value: encodeUtf8('{"n":1000}') });
    await producer.abortTransaction();
    await producer.close();
    await cluster.kq("produce t", '{"n":10}\n');
    await cluster.kq("topic copy t copied");
    for (
      const line of [
        "consume t --until-end",
        "consume t --until-end -g app",
        "consume t --until-end -g shared --share --from-beginning",
        "consume copied --until-end",
        "queue work t cat -g workers --until-empty -f %v\\n",
      ]
    ) equal(await cluster.kq(line), '{"n":10}\n', line);
    const sum = "select sum(n) as total from t";
    equal(await cluster.kq("sql --until-end -o csv", sum), "TOTAL\n10\n");
    const all = "--isolation-level read_uncommitted";
    equal(await cluster.kq(`consume t --count ${all}`), "2\n");
    equal(
      await cluster.kq(`sql --until-end -o csv ${all}`, sum),
      "TOTAL\n1010\n",
    );
  }));

Deno.test("--since and --until select by each record's timestamp", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    const nowMs = cluster.terminal.host.clock.wallMs();
    await cluster.kq(
      "produce t -i ndjson",
      [50, 10, 45, 40, 35, 5].map((minutes) =>
        JSON.stringify({
          value: `${minutes}`,
          timestamp: Math.floor(nowMs) - minutes * 60_000,
        })
      ).join("\n"),
    );
    for (
      const [flags, values] of [
        ["--since 60m --until 30m", "50 45 40 35"],
        ["--since 20m --until-end", "10 5"],
        ["--until 42m", "50 45"],
        ["--until 30m --last 2", "40 35"],
        ["--since 20m -n 2", "10 5"],
        ["--since 20m --count", "2"],
        ["--since 48m --until 30m --grep 5 --by-time", "45 35"],
        ["--from-offset @-60m --to-offset @-30m", "50"],
      ]
    ) {
      const stdout = await cluster.kq(`consume t ${flags}`);
      equal(stdout.trim().replaceAll("\n", " "), values, flags);
    }
    match(
      (await cluster.attempt("consume t -g app --until 30m")).stderr,
      /--until cannot use a group.*--to-offset @TIME/,
    );
  }));

Deno.test("a search decodes what has a schema, or fails", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t names unknown json -p 1");
    cluster.writeFile(
      "/payment.avsc",
      '{"type":"record","name":"P","fields":[{"name":"id","type":"long"}]}',
    );
    cluster.writeFile("/name.avsc", '"string"');
    await cluster.kq(
      "produce t --schema /payment.avsc",
      '{"id":1}\n{"id":77}\n\n',
    );
    await cluster.kq("produce names --schema /name.avsc", '"ada"\n"bob"\n');
    await cluster.kq("produce unknown --key k", "\0\0\0\0\x63\x02\n");
    await cluster.kq("produce json", '\0\0\0\0\x63{"id":1}\n');
    await cluster.kq("topic copy t kept --where value.id!=1");
    for (
      const search of [
        "t --where value.id==1",
        "t --grep 77",
        "names --where value==ada",
        "kept --where value.id==77",
        "kept",
        // These need no schema.
        "json --where value.id==1",
        "unknown --where key==k",
        "unknown --where value!=null",
        "unknown --grep c --decode none",
      ]
    ) equal(await cluster.kq(`consume ${search} --count`), "1\n", search);
    equal(
      await cluster.kq("consume t --where value.id==1 --until-end -f %v{hex}"),
      "000000000102",
    );
    for (
      const line of [
        "consume unknown --count --where value.id==1",
        "consume unknown --count --grep x --decode auto",
        "topic copy unknown other --where value.id!=1",
      ]
    ) {
      const { exitCode, stderr } = await cluster.attempt(line);
      equal(exitCode, 1, line);
      match(stderr, /no schema 99.*--decode none/);
    }
  }));

Deno.test("a read without an end waits through a restart of all brokers, unless it has --timeout", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t --replica-assignment 1");
    await cluster.kq("produce t", '{"n":1}\n');
    const readers = [
      ["consume", "t"],
      ["consume", "t", "-g", "app"],
      ["sql", "select n from t emit changes", "-o", "ndjson"],
      ["consume", "t", "--timeout", "5s"],
    ].map((words) => {
      const process = new FakeProcess();
      const ended = run([...words, "-b", "b1:9092"], {
        host: cluster.terminal.host,
        process,
        table: commands,
      });
      return { process, ended };
    });
    await cluster.sleep(4000);
    const ids = [1, 2, 3, 4, 5];
    await cluster.kill(ids);
    await cluster.sleep(40_000);
    await cluster.restart(ids);
    await cluster.kq("produce t", '{"n":2}\n');
    await cluster.sleep(30_000);
    const results = [];
    for (const { process, ended } of readers) {
      const values = new Set(process.stdout.match(/\d/g));
      process.signal("SIGTERM");
      results.push([[...values].join(""), await ended === 7]);
    }
    deepEqual(results, [["12", false], ["12", false], ["12", false], [
      "1",
      true,
    ]]);
    equal(await cluster.kq("offset export app"), "t,0,2\n");
  }));
