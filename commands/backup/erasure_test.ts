// Backups of a topic from which `kq topic erase` has removed a customer.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { sleep } from "../../core/platform/host/host.ts";
import {
  ErasureWorld,
  hasSecret,
  SECRET,
} from "../../core/testing/fixtures/erasure_world.ts";

const CREATE = "backup create --to /b -o json";
const PRUNE = "backup prune --from /b --keep-last 1 --yes";
const ERASE = "topic erase t --key ada --yes";
const ADA = `ada:${SECRET}\n`;

function test(
  name: string,
  body: (world: ErasureWorld) => Promise<void>,
): void {
  Deno.test(name, () => {
    const world = new ErasureWorld(1, 2);
    return world.run(() => body(world));
  });
}

function secretObjects({ zk: { disk } }: ErasureWorld): string[] {
  return disk.paths().filter((path) =>
    path.startsWith("/b/") && hasSecret(disk.readFile(path))
  );
}

/** A new backup equals the topic, and pruning leaves no byte of the secret. @returns What it has uploaded. */
async function checkNextBackup(world: ErasureWorld): Promise<number> {
  ok(secretObjects(world).length > 0);
  const { exitCode, stdout, stderr } = await world.attempt(CREATE);
  deepEqual([exitCode, stderr], [0, ""]);
  equal((await world.attempt(PRUNE)).stderr.includes("keep"), false);
  deepEqual(secretObjects(world), []);
  await world.kq("backup verify --from /b");
  const read = "consume t --by-time -o ndjson";
  equal(await world.kq(`${read} --backup /b`), await world.kq(read));
  return Number(/"uploadedBytes": ?(\d+)/.exec(stdout)![1]);
}

test("the next backup uploads only the changed extent, and a prune rewrites dense packs", async (world) => {
  await world.kq("topic create t other -p 1");
  const filler = `bob:${"b".repeat(5000)}\n`;
  for (let day = 0; day < 6; day++) {
    await world.kq("produce t -k :", day === 3 ? ADA + filler : filler);
    await world.kq("produce other -k :", filler.repeat(10));
    await world.kq(CREATE);
  }
  await world.kq(ERASE);
  const uploadedBytes = await checkNextBackup(world);
  ok(uploadedBytes > 5000 && uploadedBytes < 6000, `${uploadedBytes}`);
  match(await world.kq(CREATE), /"uploadedBytes": ?0/);
});

test("an erased last batch and a new leader are no loss, and need no new copy", async (world) => {
  await world.kq("topic create t --replica-assignment 1:2");
  for (const lines of [`bob:${"b".repeat(5000)}\n`, ADA]) {
    await world.kq("produce t -k :", lines);
    await world.kq(CREATE);
  }
  await world.kq(ERASE);
  await world.kq("broker demote 1");
  ok(await checkNextBackup(world) < 1000);
});

test("a value that compaction has removed from the topic leaves the backup too", async (world) => {
  await world.kq("topic create t -p 1 -c cleanup.policy=compact");
  for (const lines of [`${ADA}bob:1\n`, "ada:newer\nbob:2\n"]) {
    await world.kq("produce t -k :", lines);
    await world.kq(CREATE);
  }
  await world.kq("compact t");
  await world.kq(ERASE);
  await checkNextBackup(world);
});

test("an erasure still counts after the topic was deleted and undeleted", async (world) => {
  await world.kq("topic create t -p 1");
  await world.kq("produce t -k :", `bob:b\n${ADA}`);
  await world.kq(CREATE);
  await world.kq(ERASE);
  await world.kq("topic delete t --yes");
  await world.kq("topic undelete t");
  await checkNextBackup(world);
});

test("aborted and committed transactions keep their outcome in a replaced extent", async (world) => {
  await world.kq("topic create t -p 1");
  await world.kq("produce t -k : --transactional-id a", `bob:b\n${ADA}`);
  await world.attempt("produce t -i ndjson --transactional-id a", {
    stdin: '{"key":"eve","value":"aborted"}\nnot JSON\n',
  });
  await world.kq("produce t -k : --transactional-id a", "eve:e\n");
  await world.kq(CREATE);
  await world.kq(ERASE);
  await checkNextBackup(world);
});

test("a running --follow drops the records, and does not keep them from being pruned", async (world) => {
  await world.kq("topic create t -p 1");
  await world.kq("produce t -k :", `bob:b\n${ADA}`);
  const following = world.attempt(`${CREATE} --follow`, {
    interruptAfterMs: 60_000,
  });
  await sleep(world.zk.host.clock, 12_000);
  await world.kq(ERASE);
  await sleep(world.zk.host.clock, 12_000);
  ok(secretObjects(world).length > 0);
  await world.kq(PRUNE);
  deepEqual(secretObjects(world), []);
  doesNotMatch((await following).stderr, /retrying|lost/);
  equal(await world.kq("consume t --backup /b"), "b\n");
});

test("only a backup that may have erased records needs a confirmation, and a prune names those that it keeps", async (world) => {
  await world.kq("topic create t -p 1");
  for (const lines of ["bob:b\n", ADA]) {
    await world.kq("produce t -k :", lines);
    await world.kq(CREATE);
  }
  await world.kq(ERASE);
  await world.kq(CREATE);
  const ids = (await world.kq("backup list --from /b -o name")).trim().split(
    "\n",
  );
  const results = [];
  for (const [index, id] of ids.entries()) {
    results.push(
      await world.attempt(
        `backup restore --from /b --backup-id ${id} -t t --rename t=t${index}`,
      ),
    );
  }
  deepEqual(results.map(({ exitCode }) => exitCode), [0, 2, 0]);
  match(
    results[1].stderr,
    /older than an erasure in t, .*\n.*may bring back erased records/,
  );
  equal(await world.kq("consume t2 --until-end"), "b\n");
  match(
    (await world.attempt("backup prune --from /b --keep-last 2 --yes")).stderr,
    new RegExp(`erased records may remain in 1 kept backup, up to ${ids[1]}`),
  );
});
