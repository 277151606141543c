// pgbench runs while a capture, its broker and PostgreSQL are killed on a seeded schedule, from the first
// copy on. Then the folded topics must equal the tables, and each change must be there once, in order.
//
// usage: scripts/deno run -A scripts/kills/capture_kills.ts [--seed N] [--rounds N]

import { numberFlags } from "./flags.ts";
import { equal, ok } from "node:assert/strict";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import { CaptureSite } from "../harness/capture_site.ts";
import { timed } from "../harness/probe.ts";
import { ManagedProcess } from "../harness/process.ts";

const flags = numberFlags(Deno.args, {
  seed: Math.floor(Math.random() * 1e9),
  rounds: 24,
});
const TABLES = ["accounts", "tellers", "branches", "history"].map((name) =>
  `pgbench_${name}`
);
const LINE = `capture URL --table ${TABLES.join(" --table ")}`;

/** Each update raises its row's version, so a missing, repeated or reordered change shows. */
const SCHEMA_SQL = `
  alter table pgbench_history add id serial primary key;
  create function count_version() returns trigger language plpgsql as 'begin new.version = old.version + 1; return new; end';
  ${
  TABLES.map((table) =>
    `alter table ${table} owner to app, add version int default 0;
    create trigger versions before update on ${table} for each row execute function count_version();`
  ).join("")
}
  alter table pgbench_tellers add body text;
  update pgbench_tellers set body = (select string_agg(md5(n || '-' || tid), '') from generate_series(1, 100) n)`;

for (const build of ["debian", "latest"] as const) {
  await using site = new CaptureSite();
  await site.start(build);
  const { postgres } = site, random = new SimRandom(flags.seed);
  await timed(`${postgres.bin}/pgbench`, ["-i", "-q", "-s", "2", postgres.url]);
  await postgres.sql(SCHEMA_SQL);
  const startLoad = (): ManagedProcess => {
    const log = `${site.work}/pgbench.log`;
    const words = [
      `${postgres.bin}/pgbench`,
      "-n",
      "-c",
      "2",
      "-R",
      "200",
      "-T",
      "3600",
      postgres.url,
    ];
    site.processes.push(new ManagedProcess(words, { out: log, err: log }));
    return site.processes.at(-1)!;
  };
  let load = startLoad(), capture = site.spawn(LINE);
  /** Waits until the capture has begun more work, and returns whether that is a copy. */
  const untilWorking = async (
    sinceLength: number,
    work: RegExp,
  ): Promise<boolean> => {
    const news = (): string => site.log().slice(sinceLength);
    await waitUntil(
      () => {
        ok(!capture.hasEnded, site.log());
        return work.test(news());
      },
      news,
      { intervalMs: 20 },
    );
    return !news().includes("Following");
  };
  const parties = ["capture", "broker", "postgres"], kills: string[] = [];
  for (let round = 0, logLength = 0; round < flags.rounds; round++) {
    const isCopying = await untilWorking(
      logLength,
      round < 2 * parties.length ? /Copying|Following/ : /Following/,
    );
    await pause(random.between(0, round < parties.length ? 1200 : 2500));
    const party = round < parties.length
      ? parties[(round + flags.seed) % parties.length]
      : random.pick(parties);
    const isStillCopying = isCopying &&
      !site.log().slice(logLength).includes("Following");
    kills.push(party + (isStillCopying ? " (in the copy)" : ""));
    const previousLength = logLength;
    logLength = site.log().length;
    if (party === "capture") {
      await capture.end("SIGKILL");
      capture = site.spawn(LINE);
    } else if (party === "broker") {
      await site.broker.process.end("SIGKILL");
      await site.startBroker();
      // The producer may outlast the outage without a new attempt.
      logLength = previousLength;
    } else {
      await postgres.kill();
      await load.end("SIGKILL");
      await postgres.start();
      load = startLoad();
    }
  }
  await load.end("SIGKILL");
  await capture.end("SIGKILL");
  await site.must(`${LINE} --until-end`);
  let changeCount = 0;
  for (const table of TABLES) {
    await site.expectEqual(table);
    const versions = new Map<string, number>();
    for (const { key, value, headers: { op } } of await site.records(table)) {
      const { version } = JSON.parse(value!), previous = versions.get(key);
      if (previous !== undefined) {
        equal(
          `${op} ${version}`,
          `update ${previous + 1}`,
          `${table} ${key}: ${op} ${version} after ${previous}`,
        );
      }
      versions.set(key, version);
      if (op !== "read") changeCount++;
    }
  }
  ok(changeCount > 0);
  console.log(
    `${build}, seed ${flags.seed}: ${changeCount} changes arrived once, after kills of ${
      kills.join(", ")
    }`,
  );
  site.hasPassed = true;
}
