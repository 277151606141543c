// `consume --group --output-dir`: files, positions, and the states that stop an export.

import { deepEqual, equal, match } from "node:assert/strict";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

const EXPORT = "consume t -g lake --output-dir /lake";

/** The contents by name. */
function filesOf({ terminal }: CommandCluster): Record<string, string> {
  const { host } = terminal;
  const names = host.disk.stat("/lake") ? host.disk.list("/lake") : [];
  return Object.fromEntries(
    names.map((name) => [name, decodeUtf8(host.readFile(`/lake/${name}`))]),
  );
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
    await cluster.kq(`${EXPORT} --until-end -o parquet`);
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
    equal((await stop()).exitCode, 130);
    equal(filesOf(cluster)[nameOf(2, 2)], "c\n");
    equal(await cluster.kq("consume t -g lake --until-end"), "");
  }),
);

Deno.test(
  "a group behind its files stops, and the printed command continues it",
  withTopic(async (cluster) => {
    await cluster.kq(`${EXPORT} --until-end`);
    await cluster.kq("group delete lake --yes");
    await cluster.kq("produce t", "c\n");
    const { exitCode, stderr } = await cluster.attempt(`${EXPORT} --until-end`);
    equal(exitCode, 3);
    match(stderr, /at offset 0 of t:0, but .* has already reached 2/);
    await cluster.kq(/run kq (.*)/.exec(stderr)![1]);
    await cluster.kq(`${EXPORT} --until-end`);
    deepEqual(Object.values(filesOf(cluster)), ["a\nb\n", "c\n"]);
  }),
);

Deno.test(
  "a recreated topic does not replace the files of the old one",
  withTopic(async (cluster) => {
    await cluster.kq(`${EXPORT} --until-end`);
    await cluster.kq("topic delete t --yes");
    await cluster.kq("topic create t -p 1");
    await cluster.kq("produce t", "x\ny\n");
    equal((await cluster.attempt(`${EXPORT} --until-end`)).exitCode, 3);
    deepEqual(Object.values(filesOf(cluster)), ["a\nb\n"]);
  }),
);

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
    equal((await cluster.attempt(`${EXPORT} --until-end -o csv`)).exitCode, 1);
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
