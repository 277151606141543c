// `consume --group --output-dir`: files, positions, and the states that stop an export.

import { deepEqual, equal, match } from "node:assert/strict";
import { createProducer } from "../../core/client/producer.ts";
import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

const PLAIN = "consume t -g lake --output-dir /lake";
const EXPORT = `${PLAIN} -o text`;

/** The contents by name. */
function filesOf({ terminal }: CommandCluster): Record<string, string> {
  const { host } = terminal;
  const below = (path: string): string[][] =>
    host.disk.stat(path)?.isDirectory === false
      ? [[path.slice("/lake/".length), decodeUtf8(host.readFile(path))]]
      : host.disk.list(path).filter((name) => name !== ".kq").sort()
        .flatMap((name) => below(`${path}/${name}`));
  return Object.fromEntries(host.disk.stat("/lake") ? below("/lake") : []);
}

function linesOf(cluster: CommandCluster): string {
  return Object.values(filesOf(cluster)).join("").replaceAll("\n", "");
}

/** Leaves the folder as 2.0.0 would have written it. */
function dropState({ terminal }: CommandCluster): void {
  terminal.host.disk.removeTree("/lake/.kq");
}

function nameOf(first: number, last: number, extension = "txt"): string {
  const [from, to] = [first, last].map((each) => `${each}`.padStart(12, "0"));
  return `t-0-${from}-${to}.${extension}`;
}

function withTopic(
  test: (cluster: CommandCluster) => Promise<void>,
): () => Promise<void> {
  return () =>
    CommandCluster.run(async (cluster) => {
      await cluster.kq("topic create t -p 1");
      await cluster.kq("produce t", "a\nb\n");
      await test(cluster);
    });
}

Deno.test(
  "each run exports the new records, also after the files were moved away",
  withTopic(async (cluster) => {
    const first = await cluster.attempt(`${EXPORT} --until-end`);
    deepEqual(first, {
      exitCode: 0,
      stdout: "",
      stderr: "wrote 2 records to 1 file in /lake\n",
    });
    await cluster.kq(`${EXPORT} --until-end`);
    deepEqual(filesOf(cluster), { [nameOf(0, 1)]: "a\nb\n" });
    cluster.terminal.host.disk.removeTree("/lake");
    await cluster.kq("produce t", "c\n");
    await cluster.kq(`${EXPORT} --until-end`);
    deepEqual(filesOf(cluster), { [nameOf(2, 2)]: "c\n" });
  }),
);

Deno.test(
  "a file ends at its size, and is a whole document in every format",
  withTopic(async (cluster) => {
    await cluster.kq("produce t", `${"x".repeat(40_000)}\n`.repeat(3));
    for (const format of ["json", "ndjson", "yaml", "csv", "table"]) {
      await cluster.kq(
        `consume t -g ${format} --output-dir /lake --file-size 70kB --until-end -o ${format}`,
      );
      const extension = format === "table" ? "txt" : format;
      const read = (range: string) =>
        cluster.kq(`consume t ${range} -o ${format}`);
      deepEqual(filesOf(cluster), {
        [nameOf(0, 3, extension)]: await read("-n 4"),
        [nameOf(4, 4, extension)]: await read("-s 4 -n 1"),
      });
      cluster.terminal.host.disk.removeTree("/lake");
    }
    await cluster.kq(`${PLAIN} --until-end -o parquet`);
    equal(
      await cluster.kq("sql -o csv", "select count(*) as n from '/lake'"),
      "N\n5\n",
    );
  }),
);

Deno.test(
  "an export without an end writes a file at its age, and at SIGTERM",
  withTopic(async (cluster) => {
    const stop = cluster.startInBackground(`${EXPORT} --file-age 20s`);
    await cluster.sleep(19_000);
    deepEqual(filesOf(cluster), {});
    await cluster.sleep(2000);
    deepEqual(filesOf(cluster), { [nameOf(0, 1)]: "a\nb\n" });
    await cluster.kq("produce t", "c\n");
    await cluster.sleep(2000);
    equal((await stop()).exitCode, 0);
    equal(filesOf(cluster)[nameOf(2, 2)], "c\n");
    equal(await cluster.kq("consume t -g lake --until-end"), "");
  }),
);

const MISHAPS = {
  "a look with the same group": "consume t -g lake -n 1",
  "a run into a mistyped folder":
    "consume t -g lake --output-dir /lkae --until-end",
  "a reset": "offset reset lake --topic t --to-earliest --execute",
  "expired offsets": "group delete lake --yes",
};

for (const [mishap, line] of Object.entries(MISHAPS)) {
  for (const isOld of [false, true]) {
    Deno.test(
      `after ${mishap}, the next run continues where ${
        isOld ? "a folder of 2.0.0" : "the folder"
      } ends, or names the deleted records`,
      withTopic(async (cluster) => {
        const disturb = async (records: string): Promise<void> => {
          if (isOld) dropState(cluster);
          await cluster.sleep(1000);
          await cluster.kq("produce t", records);
          await cluster.kq(line);
        };
        await cluster.kq(`${EXPORT} --until-end`);
        await disturb("c\nd\n");
        const filled = await cluster.attempt(`${EXPORT} --until-end`);
        equal(filled.exitCode, 0, filled.stderr);
        match(filled.stderr, /continues at offset 2, where \/lake ends/);
        equal(linesOf(cluster), "abcd");
        await disturb("e\nf\ng\n");
        await cluster.kq("topic purge t --before 6 --yes");
        const { exitCode, stderr } = await cluster.attempt(
          `${EXPORT} --until-end`,
        );
        equal(exitCode, 1, stderr);
        match(stderr, /t:0 offsets 4 to 5 \(records were deleted/);
        await cluster.kq(`${EXPORT} --until-end`);
        equal(linesOf(cluster), "abcdg");
      }),
    );
  }
}

Deno.test("a look leaves no gap in a partition that had no file, or did not exist", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 2");
    await cluster.kq("produce t:0", "a\n");
    await cluster.kq(`${EXPORT} --until-end`);
    await cluster.kq("topic alter t --partitions 3 --yes");
    await cluster.kq("produce t:1", "b\n");
    await cluster.kq("produce t:2", "c\n");
    await cluster.kq("consume t -g lake --until-end");
    await cluster.kq(`${EXPORT} --until-end`);
    equal(linesOf(cluster), "abc");
  }));

Deno.test(
  "deleted offsets that had no records are no gap",
  withTopic(async (cluster) => {
    const producer = createProducer(cluster.terminal.host, {
      "bootstrap.servers": "b1:9092",
      "transactional.id": "load",
    });
    await producer.initTransactions();
    for (const isCommitted of [true, false]) {
      producer.beginTransaction();
      await producer.send({ topic: "t", value: encodeUtf8("c") });
      await (isCommitted
        ? producer.commitTransaction()
        : producer.abortTransaction());
    }
    await producer.close();
    await cluster.kq(`${EXPORT} --until-end`);
    await cluster.kq("topic purge t --all --yes");
    await cluster.kq("group delete lake --yes");
    await cluster.kq("produce t", "d\n");
    await cluster.kq(`${EXPORT} --until-end`);
    deepEqual(filesOf(cluster), {
      [nameOf(0, 2)]: "a\nb\nc\n",
      [nameOf(6, 6)]: "d\n",
    });
  }),
);

Deno.test(
  "deleted records also fail an export without an end, once",
  withTopic(async (cluster) => {
    await cluster.kq(`${EXPORT} --until-end`);
    await cluster.kq("produce t", "c\nd\n");
    await cluster.kq("topic purge t --before 3 --yes");
    const { exitCode, stderr } = await cluster.attempt(EXPORT);
    equal(exitCode, 1);
    match(stderr, /t:0 offset 2 \(records were deleted/);
    await cluster.kq(`${EXPORT} --until-end`);
    equal(linesOf(cluster), "abd");
  }),
);

for (const isOld of [false, true]) {
  Deno.test(
    `a recreated topic does not continue ${
      isOld ? "a folder of 2.0.0" : "the folder"
    }, unless the printed command is run`,
    withTopic(async (cluster) => {
      const line = "consume t -g a;b --output-dir /lake -o text --until-end";
      await cluster.kq(line);
      if (isOld) dropState(cluster);
      await cluster.sleep(1000);
      await cluster.kq("topic delete t --yes");
      await cluster.kq("topic create t -p 1");
      const short = await cluster.attempt(line);
      equal(short.exitCode, 3);
      match(short.stderr, /reached offset 2 of t:0, which now ends at 0/);
      await cluster.kq("produce t", "x\ny\nz\n");
      const { exitCode, stderr } = await cluster.attempt(line);
      equal(exitCode, 3);
      equal(linesOf(cluster), "ab");
      match(stderr, /run kq offset reset 'a;b' --topic t:0 --to-offset 2/);
      await cluster.kq(/run kq (.*)/.exec(stderr)![1].replaceAll("'", ""));
      await cluster.kq(line);
      equal(linesOf(cluster), "abz");
    }),
  );
}

Deno.test(
  "without -o, a new folder gets ndjson, and another keeps its format",
  withTopic(async (cluster) => {
    await cluster.kq(`${PLAIN} --until-end`);
    deepEqual(filesOf(cluster), {
      [nameOf(0, 1, "ndjson")]: await cluster.kq("consume t -n 2 -o ndjson"),
    });
    cluster.terminal.host.disk.removeTree("/lake");
    for (const [index, line] of [EXPORT, PLAIN, PLAIN].entries()) {
      await cluster.kq("produce t", `${index}\n`);
      await cluster.kq(`${line} --until-end`);
      if (index === 1) dropState(cluster);
    }
    equal(linesOf(cluster), "012");
  }),
);

Deno.test(
  "a run with another format is rejected, because the earlier files would lack its records",
  withTopic(async (cluster) => {
    await cluster.kq(`${PLAIN} --until-end -o csv`);
    await cluster.kq("produce t", "c\n");
    const { exitCode, stderr } = await cluster.attempt(
      `${PLAIN} --until-end -o ndjson`,
    );
    equal(exitCode, 2);
    match(stderr, /has topic t in \.csv files.*pass -o csv/);
    await cluster.kq(`${PLAIN} --until-end`);
    deepEqual(Object.keys(filesOf(cluster)), [
      nameOf(0, 1, "csv"),
      nameOf(2, 2, "csv"),
    ]);
  }),
);

Deno.test("--folder-by sorts records by their own time, and an unfinished range is completed after a look", () =>
  CommandCluster.run(async (cluster) => {
    const { disk } = cluster.terminal;
    await cluster.kq("topic create t -p 1 -c retention.ms=-1");
    const produce = (...records: [string, string][]) =>
      cluster.kq(
        "produce t -i ndjson",
        records.map(([value, time]) =>
          JSON.stringify({ value, timestamp: Date.parse(time) })
        ).join("\n"),
      );
    await produce(
      ["a", "2020-01-02T03:59:59.999Z"],
      ["b", "2020-01-01T23:00Z"],
      ["c", "2020-01-02T03:00Z"],
    );
    disk.failRandomly(
      1,
      "noSpace",
      ({ action, path }) => action === "write" && path.includes("hr=23"),
    );
    const first = `${EXPORT} --until-end --folder-by hour`;
    equal((await cluster.attempt(first)).exitCode, 1);
    disk.clearFaults();
    await produce(["d", "2020-01-01T23:30Z"]);
    await cluster.kq("consume t -g lake --until-end");
    await cluster.kq(`${EXPORT} --until-end`);
    deepEqual(filesOf(cluster), {
      [`dt=2020-01-01/hr=23/${nameOf(0, 2)}`]: "b\n",
      [`dt=2020-01-01/hr=23/${nameOf(3, 3)}`]: "d\n",
      [`dt=2020-01-02/hr=03/${nameOf(0, 2)}`]: "a\nc\n",
    });
    const { exitCode, stderr } = await cluster.attempt(
      `${EXPORT} --folder-by day`,
    );
    equal(exitCode, 2);
    match(stderr, /began with --folder-by hour/);
  }));

Deno.test("the files of any topic are visible to query engines", () =>
  CommandCluster.run(async (cluster) => {
    for (const [index, topic] of ["_audit", "x".repeat(249)].entries()) {
      await cluster.kq(`topic create ${topic} -p 1`);
      for (const value of ["a", "b"]) {
        await cluster.kq(`produce ${topic}`, `${value}\n`);
        await cluster.kq(
          `consume ${topic} -g g --output-dir /${index} -o parquet --until-end`,
        );
      }
      equal(
        await cluster.kq("sql -o csv", `select count(*) as n from '/${index}'`),
        "N\n2\n",
      );
    }
  }));

Deno.test(
  "a topic that is recreated under an open file stops the export, and the next run skips nothing",
  withTopic(async (cluster) => {
    const running = cluster.attempt(EXPORT);
    await cluster.sleep(10_000);
    await cluster.kq("topic delete t --yes");
    await cluster.kq("topic create t -p 1");
    await cluster.kq("produce t", "x\ny\nz\n");
    const { exitCode, stderr } = await running;
    equal(exitCode, 3, stderr);
    match(stderr, /t:0 went back to offset 0.*start the export again/);
    await cluster.kq(`${EXPORT} --until-end`);
    deepEqual(filesOf(cluster), { [nameOf(0, 2)]: "x\ny\nz\n" });
  }),
);

Deno.test(
  "an announced file is finished with other flags, and after some of its records were deleted",
  withTopic(async (cluster) => {
    const { disk } = cluster.terminal;
    disk.failRandomly(
      1,
      "noSpace",
      ({ action, path }) => action === "write" && path.startsWith("/lake"),
    );
    equal((await cluster.attempt(`${PLAIN} --until-end -o csv`)).exitCode, 1);
    disk.clearFaults();
    await cluster.kq("produce t", "c\n");
    await cluster.kq("topic purge t --before 1 --yes");
    const { exitCode, stderr } = await cluster.attempt(`${EXPORT} --until-end`);
    equal(exitCode, 1);
    match(stderr, /t:0 offsets? 0 .*records were deleted/);
    deepEqual(filesOf(cluster), {
      [nameOf(0, 1)]: "b\n",
      [nameOf(2, 2)]: "c\n",
    });
  }),
);

Deno.test(
  "records that were deleted between two runs fail the second run once",
  withTopic(async (cluster) => {
    await cluster.kq(`${EXPORT} --until-end`);
    await cluster.kq("produce t", "c\nd\n");
    await cluster.kq("topic purge t --all --yes");
    await cluster.kq("produce t", "e\n");
    const { exitCode, stderr } = await cluster.attempt(`${EXPORT} --until-end`);
    equal(exitCode, 1);
    match(stderr, /t:0 offsets 2 to 3 \(records were deleted/);
    await cluster.kq(`${EXPORT} --until-end`);
    deepEqual(Object.values(filesOf(cluster)), ["a\nb\n", "e\n"]);
  }),
);

Deno.test(
  "a full disk commits nothing, and the next run writes the announced file whole",
  withTopic(async (cluster) => {
    cluster.terminal.disk.failRandomly(
      1,
      "noSpace",
      ({ action, path }) => action === "write" && path.startsWith("/lake"),
    );
    const { exitCode, stderr } = await cluster.attempt(`${EXPORT} --until-end`);
    equal(exitCode, 1);
    match(stderr, /Cannot write \/lake\/t-0-/);
    deepEqual(filesOf(cluster), {});
    cluster.terminal.disk.clearFaults();
    await cluster.kq("produce t", "c\n");
    await cluster.kq(`${EXPORT} --to-offset 1`);
    deepEqual(filesOf(cluster), { [nameOf(0, 1)]: "a\nb\n" });
  }),
);

Deno.test(
  "flags that do not fit an export are rejected",
  withTopic(async (cluster) => {
    cluster.writeFile("/file", "");
    for (
      const [line, message] of [
        ["consume t --output-dir /lake", /needs a group/],
        ["consume t -g g --file-age 1s", /--file-age needs --output-dir/],
        ["consume t -g g --batch-size 1", /--batch-size needs a command/],
        ["consume t:0 -g g --output-dir /lake", /needs whole topics/],
        ["consume t -g g --output-dir /file", /is a file/],
        ["consume t -g g -o parquet", /add --output-dir/],
        [`${EXPORT} --no-commit`, /mutually exclusive/],
        ["consume t -g g --folder-by day", /needs --output-dir/],
        [`${EXPORT} -n 1`, /mutually exclusive/],
        [`${EXPORT} --file-size 64`, /from 1kB to 1GiB/],
      ] as const
    ) {
      const { exitCode, stderr } = await cluster.attempt(line);
      equal(exitCode, 2, line);
      match(stderr, message);
    }
  }),
);
