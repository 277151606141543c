// `consume --group -- COMMAND` with bad records, outages and commands that hang.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { MINUTE_MS } from "../../core/platform/base/units.ts";
import { MemberMachine } from "../../core/testing/scenarios/commands/group_member.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

/** Loads all lines of a batch or none. It fails for a line that starts with `bad`. */
class Database {
  readonly rows: string[] = [];
  runCount = 0;
  isDown = false;
  badCode = 3;
  skipsEmptyBatch = false;

  readonly job = (input: string): number => {
    this.runCount++;
    const lines = input.split("\n").slice(0, -1);
    if (lines.length === 0 && this.skipsEmptyBatch) return 0;
    if (this.isDown) return 2;
    if (lines.some((line) => line.startsWith("bad"))) return this.badCode;
    this.rows.push(...lines);
    return 0;
  };
}

function withLines(
  lines: readonly string[],
  test: (
    cluster: CommandCluster,
    machine: MemberMachine,
    database: Database,
  ) => Promise<void>,
): () => Promise<void> {
  return () =>
    CommandCluster.run(async (cluster) => {
      await cluster.kq("topic create t -p 1");
      await cluster.kq("produce t", `${lines.join("\n")}\n`);
      await test(cluster, new MemberMachine(cluster, "job"), new Database());
    });
}

const PARK = "t -g db --dead-letter-topic dead";
const deadLetters = (cluster: CommandCluster): Promise<string> =>
  cluster.kq("consume dead --until-end");

Deno.test(
  "a bad record stops the loader after the records before it, and the advice gets past it",
  withLines(["a", "b", "c", "bad", "e"], async (cluster, machine, database) => {
    const line = "t -g db;x --until-end -- cat";
    const { ended, process } = machine.consume(line, database);
    equal(await ended, 1);
    deepEqual(database.rows, ["a", "b", "c"]);
    equal(
      process.stderr.trimEnd().split("\n").at(-1),
      "kq consume: cat exited with 3 for t:0 offset 3; the records before it are committed; to continue, " +
        "pass --dead-letter-topic dlq.t, or skip it with kq offset reset 'db;x' --topic t:0 --to-offset 4 --execute",
    );
    await cluster.kq("offset reset db;x --topic t:0 --to-offset 4 --execute");
    equal(await machine.consume(line, database).ended, 0);
    deepEqual(database.rows, ["a", "b", "c", "e"]);
  }),
);

for (const size of [1, 2, 100]) {
  Deno.test(
    `bad records become dead letters, and a redrive returns them (batches of ${size})`,
    withLines(
      ["bad1", "a", "bad2", "bad3", "b", "c", "bad4"],
      async (cluster, machine, database) => {
        const line = `${PARK} --batch-size ${size} --until-end -- cat`;
        const { ended, process } = machine.consume(line, database);
        equal(await ended, 0, process.stderr);
        deepEqual(database.rows, ["a", "b", "c"]);
        equal(await deadLetters(cluster), "bad1\nbad2\nbad3\nbad4\n");
        match(process.stderr, /run kq queue redrive dead --group db\n$/);
        await cluster.kq("queue redrive dead --group db");
        equal(
          await cluster.kq("consume t -g db --until-end"),
          "bad1\nbad2\nbad3\nbad4\n",
        );
      },
    ),
  );
}

Deno.test(
  "an outage makes no dead letter: a read with an end gives up, and one without an end waits",
  withLines(["a", "b", "c"], async (cluster, machine, database) => {
    database.isDown = true;
    const nightly = machine.consume(`${PARK} --until-end -- cat`, database);
    equal(await nightly.ended, 1);
    match(nightly.process.stderr, /offset 0; no other record has succeeded/);
    const { ended, process } = machine.consume(`${PARK} -- cat`, database);
    await cluster.sleep(8 * MINUTE_MS);
    await cluster.kq("produce t", "d\n");
    database.isDown = false;
    await cluster.sleep(3 * MINUTE_MS);
    process.signal("SIGTERM");
    equal(await ended, 0);
    deepEqual(database.rows, ["a", "b", "c", "d"]);
    equal(await deadLetters(cluster), "");
  }),
);

Deno.test(
  "the only record of a quiet topic outlasts an outage",
  withLines(["a"], async (cluster, machine, database) => {
    database.isDown = true;
    const nightly = machine.consume(`${PARK} --until-end -- cat`, database);
    equal(await nightly.ended, 1);
    const { ended, process } = machine.consume(`${PARK} -- cat`, database);
    await cluster.sleep(MINUTE_MS);
    database.isDown = false;
    await cluster.sleep(3 * MINUTE_MS);
    process.signal("SIGTERM");
    equal(await ended, 0);
    deepEqual(database.rows, ["a"]);
    equal(await deadLetters(cluster), "");
  }),
);

Deno.test(
  "a redrive does not take a key back to an older value, unless --outdated asks for it",
  withLines(["a"], async (cluster, machine, database) => {
    const lines = "old:bad1\ngone:bad2\nlast:bad3\nold:b\ngone:\n";
    await cluster.kq("produce t -k : -Z", lines);
    const { ended } = machine.consume(`${PARK} --until-end -- cat`, database);
    equal(await ended, 0);
    const appended = () => cluster.kq("consume t -g db --until-end");
    match(
      (await cluster.attempt("queue redrive dead")).stderr,
      /a loader's dead letter needs --group db/,
    );
    for (const flags of [" --dry-run", " --yes", " --source t"]) {
      const { exitCode, stderr } = await cluster.attempt(
        `queue redrive dead --group db${flags}`,
      );
      equal(exitCode, 1);
      match(
        stderr,
        /dead:0 offset 0: not sent: its key has a newer record at t:0 offset 4.*--outdated \(the first of 2 /,
      );
    }
    equal(await appended(), "bad3\n");
    await cluster.kq("queue redrive dead --group db --outdated");
    equal(await appended(), "bad1\nbad2\n");
  }),
);

Deno.test(
  "if the command skips an empty batch, runs that each find one record do not move a topic into dead letters during an outage",
  withLines(["a"], async (cluster, machine, database) => {
    const run = () =>
      machine.consume(`${PARK} --until-end -- cat`, database).ended;
    database.isDown = database.skipsEmptyBatch = true;
    equal(await run(), 0);
    await cluster.kq("produce t", "b\n");
    equal(await run(), 1);
    database.isDown = false;
    equal(await run(), 0);
    await cluster.kq("produce t", "bad\n");
    equal(await run(), 0);
    deepEqual(database.rows, ["b"]);
    equal(await deadLetters(cluster), "a\nbad\n");
  }),
);

Deno.test(
  "a rejection needs no retry and no other record",
  withLines(["bad1", "bad2"], async (cluster, machine, database) => {
    database.badCode = 65;
    const { ended } = machine.consume(`${PARK} --until-end -- cat`, database);
    equal(await ended, 0);
    equal(database.runCount, 3);
    equal(await deadLetters(cluster), "bad1\nbad2\n");
  }),
);

Deno.test(
  "a record that hangs the command, or cannot be decoded, is a bad record",
  withLines(["aaaa", "hang", "short", "bbbb"], async (cluster, machine) => {
    const hang = `${
      new DataView(new TextEncoder().encode("hang").buffer).getInt32(0)
    }`;
    const loaded: string[] = [];
    const { ended, process } = machine.consume(
      `${PARK} --value-type int32 --job-timeout 5s --until-end -- cat`,
      {
        job: (input) =>
          input.includes(hang)
            ? new Promise(() => {})
            : (loaded.push(input), 0),
      },
    );
    equal(await ended, 0, process.stderr);
    equal(loaded.join(""), "1633771873\n1650614882\n");
    equal(await deadLetters(cluster), "hang\nshort\n");
    match(
      process.stderr,
      /cat timed out after 5000 ms for t:0 offset 1; the record goes to dead/,
    );
  }),
);

Deno.test(
  "SIGTERM ends a backoff at once",
  withLines(["a", "b"], async (cluster, machine, database) => {
    database.isDown = true;
    const { ended, process } = machine.consume(
      `${PARK} --until-end -- cat`,
      database,
    );
    await cluster.sleep(MINUTE_MS);
    const { runCount } = database;
    process.signal("SIGTERM");
    equal(await Promise.race([ended, cluster.sleep(2000)]), 143);
    equal(database.runCount, runCount);
  }),
);

for (const protocol of ["classic", "consumer"]) {
  Deno.test(`a rebalance during an outage loses no record (${protocol} protocol)`, () =>
    CommandCluster.run(async (cluster) => {
      const lines = Array.from({ length: 12 }, (_, index) => `${index}`);
      await cluster.kq("topic create t -p 4");
      for (const partition of [0, 1, 2, 3]) {
        const own = lines.slice(3 * partition, 3 * partition + 3);
        await cluster.kq(`produce t -p ${partition}`, `${own.join("\n")}\n`);
      }
      const database = new Database();
      database.isDown = true;
      const line =
        `${PARK} --max-backoff 10s -X group.protocol=${protocol} -- cat`;
      const members = [];
      for (const seed of [1, 2]) {
        const machine = new MemberMachine(cluster, `m${seed}`, seed);
        members.push(machine.consume(line, database));
        await cluster.sleep(30_000);
      }
      database.isDown = false;
      await cluster.sleep(30_000);
      for (const { process } of members) process.signal("SIGTERM");
      for (const { ended } of members) ok(await ended === 0);
      deepEqual(database.rows.toSorted(), lines.toSorted());
      equal(await deadLetters(cluster), "");
    }));
}
