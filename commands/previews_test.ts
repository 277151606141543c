// A change with --expect does what its dry run showed, or nothing.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { decodeUtf8 } from "../core/platform/base/bytes.ts";
import type { Preview } from "../core/platform/base/preview.ts";
import { readWhole } from "../core/platform/host/replace_file.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";

function test(
  name: string,
  run: (cluster: CommandCluster) => Promise<void>,
): void {
  Deno.test(name, () =>
    CommandCluster.run(async (cluster) => {
      await cluster.kq("topic create t --replica-assignment 1");
      await write(cluster, "t", 10);
      await cluster.kq("offset seek g t:0 5 --execute");
      await run(cluster);
    }));
}

async function write(
  cluster: CommandCluster,
  topic: string,
  count: number,
): Promise<void> {
  await cluster.kq(`produce ${topic}`, "x\n".repeat(count));
}

async function previewOf(
  cluster: CommandCluster,
  line: string,
): Promise<Preview> {
  await cluster.kq(`${line} --dry-run --preview-file /preview.json`);
  const { disk } = cluster.terminal.host;
  return JSON.parse(decodeUtf8(readWhole(disk, "/preview.json")!));
}

async function expectOutdated(
  cluster: CommandCluster,
  line: string,
  { expect }: Preview,
): Promise<void> {
  const { exitCode, stderr } = await cluster.attempt(
    `${line} --expect ${expect}`,
  );
  match(stderr, /nothing was changed, because the preview no longer matches/);
  equal(exitCode, 3);
}

/** A change, another user's change after its preview, and a command that shows what both replace. */
const RACES = [
  [
    "offset reset g --topic t --to-offset 6",
    "offset seek g t:0 9 --execute",
    "offset export g",
  ],
  [
    "offset delete g --topic t",
    "offset seek g t:0 9 --execute",
    "offset export g",
  ],
  ["group delete g", "offset seek g t:0 9 --execute", "offset export g"],
  [
    "config set topic t retention.ms=30d",
    "config set topic t retention.ms=20d",
    "config get topic t",
  ],
  [
    "config unset topic t retention.ms",
    "config set topic t retention.ms=2d",
    "config get topic t",
  ],
  [
    "topic alter t -c segment.jitter.ms=5",
    "config set topic t segment.jitter.ms=1",
    "config get topic t",
  ],
  ["topic alter t -p 4", "topic alter t -p 2", "topic list"],
  [
    "acl remove eve --topic t",
    "acl add eve write --topic t",
    "acl list",
  ],
] as const;

for (const [line, other, show] of RACES) {
  test(`${line} expects the state of its preview`, async (cluster) => {
    await cluster.kq("acl add eve read --topic t");
    await cluster.kq("acl add bob read --topic t");
    const old = await previewOf(cluster, line);
    await cluster.kq(other);
    await cluster.sleep(1000);
    const state = await cluster.kq(show);
    await expectOutdated(cluster, `${line} --yes`, old);
    equal(await cluster.kq(show), state);
    const { expect } = await previewOf(cluster, line);
    await cluster.kq(`${line} --yes --expect ${expect}`);
    await cluster.sleep(1000);
    ok((await cluster.attempt(show)).stdout !== state);
  });
}

test("a preview is not for a topic that was recreated", async (cluster) => {
  const lines = ["topic delete t", "topic purge t --all"];
  const previews = [];
  for (const line of lines) previews.push(await previewOf(cluster, line));
  await cluster.kq("topic delete t --yes");
  await cluster.sleep(2000);
  await cluster.kq("topic create t --replica-assignment 1");
  await write(cluster, "t", 12);
  for (const [index, line] of lines.entries()) {
    await expectOutdated(cluster, `${line} --yes`, previews[index]);
  }
  equal(await cluster.kq("consume t --until-end"), "x\n".repeat(12));
});

test("a purge and a reset leave out the records that arrive after their previews", async (cluster) => {
  const [purge, reset] = [
    "topic purge t --all",
    "offset reset g --topic t --to-latest",
  ];
  const purging = await previewOf(cluster, purge);
  deepEqual(purging.counts, { deletedRecords: 10, unreadRecords: 5 });
  deepEqual(purging.effects, [
    "purge t (10 records; read by g); g has not read 5 of them",
  ]);
  const resetting = await previewOf(cluster, reset);
  deepEqual(resetting.counts, { skippedOffsets: 5 });
  await write(cluster, "t", 3);
  await expectOutdated(
    cluster,
    "offset reset g --topic t --to-earliest --execute",
    resetting,
  );
  await expectOutdated(cluster, "topic purge t --before 2 --yes", purging);
  await cluster.kq(`${reset} --execute --expect ${resetting.expect}`);
  equal(await cluster.kq("offset export g"), "t,0,10\n");
  await cluster.kq(`${purge} --yes --expect ${purging.expect}`);
  equal(await cluster.kq("consume t --until-end"), "x\n".repeat(3));
});

test("a reset does not move to an offset that was deleted after its preview", async (cluster) => {
  const line = "offset reset g --topic t --to-earliest";
  const preview = await previewOf(cluster, line);
  await cluster.kq("topic purge t --before 3 --yes");
  await expectOutdated(cluster, `${line} --execute`, preview);
  equal(await cluster.kq("offset export g"), "t,0,5\n");
});

test("a preview lists its harm, and does not accept a later one", async (cluster) => {
  const line = "config set topic t retention.ms=1m";
  const harmless = await previewOf(cluster, line);
  deepEqual([harmless.needs, harmless.harms], [[], []]);
  await cluster.sleep(120_000);
  await expectOutdated(cluster, `${line} --yes`, harmless);
  const { needs, harms, counts, warnings } = await previewOf(cluster, line);
  deepEqual({ needs, harms, counts }, {
    needs: ["yes"],
    harms: ["delete records for good"],
    counts: { deletedRecords: 10 },
  });
  match(warnings[0], /not yet read by g \(5 records\)/);
});

test("a malformed --expect changes nothing", async (cluster) => {
  for (const text of ["null", "0123456789abcdef.x"]) {
    const line = `group delete g --yes --expect ${text}`;
    equal((await cluster.attempt(line)).exitCode, 2);
  }
  equal(await cluster.kq("offset export g"), "t,0,5\n");
});

test("the deletion of _schemas warns that it is the registry", async (cluster) => {
  const { warnings } = await previewOf(cluster, "topic delete _schemas");
  match(warnings[0], /^_schemas is the schema registry/);
});

test("a redrive sends the dead letters of its preview, once", async (cluster) => {
  await cluster.kq("topic create dlq back --replica-assignment 1");
  await write(cluster, "dlq", 5);
  const line = "queue redrive dlq --to back --any-record";
  const preview = await previewOf(cluster, line);
  deepEqual(preview.counts, { sentRecords: 5 });
  await write(cluster, "dlq", 7);
  const { stderr } = await cluster.attempt(
    `${line} --expect ${preview.expect}`,
  );
  equal(stderr, "sent 5 records to back\n");
  await expectOutdated(cluster, line, preview);
  equal(await cluster.kq("consume back --until-end"), "x\n".repeat(5));
  deepEqual((await previewOf(cluster, line)).counts, { sentRecords: 7 });
});

test("a redrive with --again is recorded, so its preview is used once", async (cluster) => {
  await cluster.kq("topic create back --replica-assignment 1");
  const line = "queue redrive t --to back --any-record";
  await cluster.kq(`${line} -n 4`);
  for (let round = 0; round < 2; round++) {
    const preview = await previewOf(cluster, `${line} --again`);
    await cluster.kq(`${line} --again --expect ${preview.expect}`);
    await expectOutdated(cluster, `${line} --again`, preview);
  }
  await cluster.kq(line);
  equal(await cluster.kq("consume back --until-end"), "x\n".repeat(24));
  const other = await previewOf(cluster, `${line} --progress-group own`);
  match(other.warnings.join(), /own has recorded no earlier run on t/);
  match(
    (await cluster.attempt(`${line} --untracked`)).stderr,
    /is not recorded/,
  );
});

test("a count is exact if the records can be read, and otherwise counts offsets", async (cluster) => {
  await cluster.kq("produce t --transactional-id a --commit-every 1", "x\nx\n");
  const exact = await previewOf(cluster, "topic purge t --all");
  deepEqual([exact.counts.deletedRecords, exact.inexact], [12, {}]);
  match(exact.effects[0], /\(12 records;/);
  await cluster.kq("topic create large --replica-assignment 1");
  await write(cluster, "large", 300_000);
  await cluster.kq("produce large", `${"x".repeat(500_000)}\n`.repeat(10));
  const large = await previewOf(cluster, "topic purge large --all");
  equal(large.inexact.deletedRecords, "offsets");
  match(large.effects[0], /\(300010 offsets;/);
});
