// Whatever runs without an end survives a restart of its only broker or schema registry.

import { deepEqual, ok } from "node:assert/strict";
import { withBrokers } from "../../fixtures/broker_world.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { ALL_COMMANDS, commandOf } from "../commands/terminal.ts";
import { commandPrograms, libraryPrograms, type Program } from "./programs.ts";
import { type Round, schemaOf, Site } from "./site.ts";

/** Longer than the 10 s of a short command, and shorter than `default.api.timeout.ms`. */
const OUTAGE_MS = 40_000;
const CATCH_UP_MS = 60_000;

const SETTINGS = {
  "group.initial.rebalance.delay.ms": 0,
  "offsets.topic.num.partitions": 1,
  "offsets.topic.replication.factor": 1,
  "transaction.state.log.num.partitions": 1,
  "transaction.state.log.replication.factor": 1,
  "transaction.state.log.min.isr": 1,
  "share.coordinator.state.topic.num.partitions": 1,
  "share.coordinator.state.topic.replication.factor": 1,
  "share.coordinator.state.topic.min.isr": 1,
};

/** Each calls `feed` while the server is down. */
const RESTARTS: Record<
  string,
  (site: Site, feed: () => void) => Promise<void>
> = {
  "the broker is killed": async (site, feed) => {
    site.world.kill(1);
    feed();
    await site.sleep(OUTAGE_MS);
    await site.world.start(1);
    await site.write("after");
  },
  "the broker shuts down": async (site, feed) => {
    await site.world.broker(1).stop();
    feed();
    await site.sleep(OUTAGE_MS);
    await site.world.start(1);
    await site.write("after");
  },
  "the registry responds with 503": async (site, feed) => {
    site.isRegistryLoading = true;
    feed();
    await site.write("after");
    await site.sleep(OUTAGE_MS);
    site.isRegistryLoading = false;
  },
  "the registry is killed": async (site, feed) => {
    site.killRegistry();
    feed();
    await site.write("after");
    await site.sleep(OUTAGE_MS);
    await site.startRegistry();
  },
};

for (const [name, restart] of Object.entries(RESTARTS)) {
  Deno.test(`every program continues after ${name}`, async () => {
    await loadLazyModules();
    await withBrokers(1, async (world) => {
      const site = new Site(world);
      await prepare(site);
      const programs = [...commandPrograms(), ...libraryPrograms()].map((
        [name, start],
      ): [string, Program] => [name, start(site)]);
      const failures: string[] = [];
      for (const [name, { ended }] of programs) {
        ended.then((reason) => failures.push(`${name} has ended: ${reason}`));
      }
      const feed = (round: Round) =>
        programs.forEach(([, each]) => each.feed?.(round));
      const check = async (round: Round) => {
        await site.kq(`topic create ${round}`);
        await site.sleep(round === "after" ? CATCH_UP_MS : 15_000);
        for (const [name, { evidence }] of programs) {
          const text = await Promise.try(() => evidence(round)).catch(String);
          if (!text.includes(round)) {
            failures.push(`${name} lacks "${round}": ${text}`);
          }
        }
        ok(failures.length === 0, failures.join("\n"));
      };
      feed("before");
      await check("before");
      await restart(site, () => feed("after"));
      await check("after");
    }, { overridesOf: () => SETTINGS });
  });
}

async function prepare(site: Site): Promise<void> {
  await site.startMirrorTarget();
  await site.kq("topic create plain avro streamed -p 1");
  await site.startRegistry();
  await site.write("before");
  for (const group of ["scripted", "library-share"]) {
    await site.kq(`config set group ${group} share.auto.offset.reset=earliest`);
  }
  const file = site.host.disk.open("/row.avsc", "create");
  file.writeAt(new TextEncoder().encode(schemaOf("before")), 0);
  file.close();
}

/** Why a command that handles signals or polls needs no row. */
const WITHOUT_ROW = {
  "it is the server that restarts": /^(broker|cluster|coordinator) start$/,
  "it ends when its work is done":
    /^(broker (add|catch-up|drain|remove|replace)|perf .*|kafka-.*-perf-test.sh|queue redrive|reassign .*|topic .*|wait .*|zk create)$/,
  "it holds no connection, and starts a command for each page": /^console$/,
  "it needs real sockets; see commands/sql/server_restart_test.ts":
    /^(sql server|registry start)$/,
  "it needs real sockets; see commands/rest/records_test.ts": /^rest start$/,
  "it needs a database; commands/capture/model_test.ts restarts its brokers":
    /^capture$/,
  "it loads a file, and then runs createStreams": /^streams run$/,
};

Deno.test("every command that can run without an end has a row", async () => {
  const covered = new Set(
    commandPrograms().map(([line]) => commandOf(line).name),
  );
  const missing: string[] = [];
  for (const { name, load } of ALL_COMMANDS) {
    const { finishesItself, isServer, flags } = (await load()).default;
    const mayRunOn = finishesItself || isServer ||
      ["follow", "watch", "interval"].some((flag) => flag in flags);
    const isExempt = Object.values(WITHOUT_ROW).some((names) =>
      names.test(name)
    );
    if (mayRunOn && !isExempt && !covered.has(name)) missing.push(name);
  }
  deepEqual(missing, []);
});
