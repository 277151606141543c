// Client-chosen 64-bit numbers keep their full precision through a broker, its files and
// the commands.

import { deepEqual, equal, match } from "node:assert/strict";
import { createAdmin } from "../core/client/admin.ts";
import { OffsetAt } from "../core/client/list_offsets.ts";
import { createProducer } from "../core/client/producer.ts";
import { denoHost } from "../core/platform/host/deno_host.ts";
import { startTestBroker } from "../core/testing/fixtures/command_world.ts";

const NUMBERS = ["9007199254740993", "9223372036854775807"];

async function withBroker(
  use: (
    kq: (argv: string, stdin?: string) => Promise<string>,
    restart: () => Promise<void>,
    bootstrap: () => { readonly "bootstrap.servers": string },
  ) => Promise<void>,
): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "kq-wide-" });
  const start = () =>
    startTestBroker(`${directory}/data`, [
      "--override",
      "offsets.topic.num.partitions=1",
      "--override",
      "transaction.state.log.num.partitions=1",
    ]);
  let broker = await start();
  try {
    await use(
      async (argv, stdin) => {
        const words = argv.replace("DATA", `${directory}/data`).split(" ");
        const { exitCode, stdout, stderr } = await broker.kq(words, { stdin });
        equal(exitCode, 0, `${argv}: ${stderr}`);
        return stdout;
      },
      async () => {
        await broker.stop();
        broker = await start();
      },
      () => ({ "bootstrap.servers": broker.address }),
    );
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("committed offsets keep their last digit", () =>
  withBroker(async (kq, restart, bootstrap) => {
    await kq("topic create t -p 2");
    const offsets = NUMBERS.map((number, partition) => ({
      topic: "t",
      partition,
      offset: Number(number),
      wideOffset: BigInt(number),
    }));
    const admin = createAdmin(denoHost(), bootstrap());
    for (const { error } of await admin.alterGroupOffsets("g", offsets)) {
      equal(error, null);
    }
    admin.close();
    const producer = createProducer(denoHost(), {
      ...bootstrap(),
      "transactional.id": "x",
    });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.sendOffsets(offsets, {
      groupId: "h",
      generationId: -1,
      memberId: "",
      groupInstanceId: null,
    });
    await producer.commitTransaction();
    await producer.close();
    for (const group of ["g", "h"]) {
      const csv = NUMBERS.map((number, i) => `t,${i},${number}\n`).join("");
      equal(await kq(`offset export ${group}`), csv);
      await restart();
      equal(await kq(`offset export ${group}`), csv);
      const json = await kq(`offset list ${group} -o json`);
      for (const number of NUMBERS) match(json, new RegExp(`: ${number},`));
      const plan = await kq(`offset import - i -o ndjson`, csv);
      for (const number of NUMBERS) {
        match(plan, new RegExp(`"new":0,.*"requested":${number},`));
      }
      match(await kq(`group describe ${group} -o json`), /: 9007199254740993,/);
    }
  }));

Deno.test("settings keep their last digit", () =>
  withBroker(async (kq, restart) => {
    const [odd, most] = NUMBERS;
    await kq(`topic create t --config retention.ms=${odd}`);
    await kq(`config set topic t segment.ms=${most}`);
    await kq(`config set broker default log.retention.bytes=${odd}`);
    for (let run = 0; run < 2; run++) {
      const topic = JSON.parse(await kq("config get topic t -o json")) as {
        readonly name: string;
        readonly value: string;
      }[];
      const value = (key: string) =>
        topic.find(({ name }) => name === key)?.value;
      deepEqual(
        ["retention.ms", "segment.ms", "retention.bytes"].map(value),
        [odd, most, odd],
      );
      await restart();
    }
  }));

Deno.test("record timestamps keep their last digit in command input and output", () =>
  withBroker(async (kq, _restart, bootstrap) => {
    await kq("topic create t");
    const lines = NUMBERS.map((number) =>
      `{"value":"v","timestamp":${number}}\n`
    ).join("");
    await kq("produce t -i ndjson", lines);
    await kq("produce t --format %d:%v\\n", `${NUMBERS[0]}:v\n`);
    const printed = await kq("consume t -s 0 --until-end -o ndjson");
    deepEqual(
      printed.match(/(?<="timestamp":)\d+/g),
      [...NUMBERS, NUMBERS[0]],
    );
    equal(
      await kq("consume t -s 0 --until-end --format %d\\n"),
      `${[...NUMBERS, NUMBERS[0]].join("\n")}\n`,
    );
    const admin = createAdmin(denoHost(), bootstrap());
    const [{ value }] = await admin.listOffsets([
      { topic: "t", partition: 0, timestampMs: OffsetAt.maxTimestamp },
    ]);
    admin.close();
    equal(value?.wideTimestampMs, BigInt(NUMBERS[1]));
    const dump = await kq("log dump DATA/t-0 -r -o ndjson");
    match(dump, /"kind":"record".*"timestampMs":9007199254740993[,}]/);
    match(dump, /"kind":"batch".*"maxTimestampMs":9223372036854775807[,}]/);
  }));
