// Kerberos over time: tickets that expire, the memory of many authentications, and a rare race.
//
// usage: scripts/test --no-check scripts/conformance/kerberos/endurance.ts

import {
  deepEqual,
  doesNotMatch,
  equal,
  ok,
  rejects,
} from "node:assert/strict";
import { collectGarbage } from "../../../core/platform/host/deno/garbage.ts";
import { KERBEROS_MODULE } from "../../../core/platform/security/sasl/jaas_logins.ts";
import { pause, waitUntil } from "../../../core/testing/wait_until.ts";
import { FOREIGN_REALM } from "../../harness/environment/kerberos_realm.ts";
import { memoryMb } from "../../harness/probe.ts";
import { BROKER, ignore, KerberosSite, outputOf, run } from "./site.ts";

const LIFETIME_MS = 20_000;
const LOGIN_COUNT = 10_000;
const LOGINS_PER_COLLECTION = 400;
const GROWTH_MAX_MB = 5;

Deno.test("consumers and three nodes outlive three ticket lifetimes", {
  ignore,
}, async () => {
  await using site = new KerberosSite(
    "-maxlife",
    `${LIFETIME_MS / 1000} seconds`,
  );
  const cluster = await site.addCluster(3, {
    "connections.max.reauth.ms": "8000",
  });
  await cluster.startKq();
  const alice = { ...site.as("alice"), ...site.tls };
  await outputOf(
    site.kq(
      "topic create orders --partitions 3 --replication-factor 3 --config min.insync.replicas=3",
      alice,
    ),
  );
  const cache = site.realm.kinit("alice", "-r", "1h").KRB5CCNAME;
  const consumers = [alice, {
    "sasl.jaas.config":
      `${KERBEROS_MODULE} required useTicketCache=true ticketCache="${cache}";`,
  }]
    .map((settings, index) =>
      site.startJob([
        ...`consume orders --from-beginning --group g${index}`.split(" "),
        ...site.flags(settings),
      ])
    );
  const logs = (): string[] =>
    cluster.nodes.map(({ logFile }) => Deno.readTextFileSync(logFile));
  const sent: string[] = [];
  const produce = (): Promise<string> => {
    sent.push(`record-${sent.length}`);
    return outputOf(
      site.kq("produce orders", alice, { input: `${sent.at(-1)}\n` }),
    );
  };
  while (sent.length < 7) {
    await Promise.all([produce(), pause(LIFETIME_MS / 2)]);
  }
  for (const log of logs()) {
    doesNotMatch(log, /authentication failed|has expired/);
  }
  // New connections need valid tickets too.
  await cluster.stop("SIGTERM", [cluster.nodes[2]]);
  await cluster.startKq([cluster.nodes[2]]);
  await produce();
  for (const consumer of consumers) {
    const received = (): string[] =>
      consumer.output().match(/^record-\d+$/gm) ?? [];
    await waitUntil(() => received().length >= sent.length, consumer.output, {
      timeoutMs: 60_000,
    });
    deepEqual(received().sort(), sent);
    equal(consumer.hasEnded, false);
  }
  const tgtCount =
    site.realm.log().split(`${BROKER}@EXAMPLE.COM for krbtgt`).length - 1;
  ok(
    tgtCount >= 3 * cluster.nodes.length,
    `the nodes requested ${tgtCount} TGTs`,
  );
});

Deno.test(
  "memory stays level over good and bad authentications",
  { ignore },
  async () => {
    await using site = new KerberosSite();
    const cluster = await site.addCluster();
    await cluster.startKq();
    const foreigner = `alice@${FOREIGN_REALM}`;
    site.realm.add(foreigner);
    const good = site.login(site.as("alice"));
    const bob = site.as("bob");
    const bad = [
      site.login(site.as(foreigner)),
      site.login(bob, (token) => token.with(-1, token.at(-1)! ^ 1)),
      site.login(
        bob,
        (token, index) => index === 2 ? token.subarray(1) : token,
      ),
      site.login(bob, (token, index) => {
        if (index === 1) throw new Error("abandoned");
        return token;
      }),
    ];
    const pids = [cluster.process(1).pid, Deno.pid];
    /** The lowest resident memory of the broker and of the client near the end, so that garbage does not count. */
    const measure = async (): Promise<number[]> => {
      let lowest = pids.map(() => Infinity);
      for (let count = 0; count < LOGIN_COUNT; count += 2 * bad.length) {
        await Promise.all(
          bad.flatMap((
            login,
          ) => [
            site.connect(good),
            rejects(site.connect(login), /rejected the ticket|abandoned/),
          ]),
        );
        if (count > LOGIN_COUNT * 0.8) {
          // This process has a large heap, so V8 may not collect it during a whole measurement.
          if (count % LOGINS_PER_COLLECTION < 2 * bad.length) collectGarbage();
          lowest = pids.map((pid, index) =>
            Math.min(lowest[index], memoryMb(pid, "VmRSS"))
          );
        }
      }
      return lowest;
    };
    const before = await measure();
    const after = await measure();
    for (const [index, name] of ["broker", "client"].entries()) {
      const line = `${name}: ${before[index].toFixed(1)} MB, and ${
        after[index].toFixed(1)
      } MB after ${LOGIN_COUNT} more`;
      console.log(line);
      ok(after[index] - before[index] < GROWTH_MAX_MB, line);
    }
  },
);

Deno.test(
  "an exit during calls of the library keeps its code",
  { ignore },
  async () => {
    await using site = new KerberosSite();
    await site.realm.start();
    const program = site.write(
      "exit.js",
      `
    import { mitKerberos } from "${
        import.meta.resolve("../../../core/platform/host/linux/kerberos/mod.ts")
      }";
    const initiate = () => mitKerberos(null).initiate("${
        site.realm.kinit("alice").KRB5CCNAME
      }", { type: "principal", text: "${BROKER}" });
    for (let count = 0; count < 3; count++) (async () => { for (;;) (await initiate()).close(); })();
    setTimeout(() => Deno.exit(7), 30);`,
    );
    // Without the guard, about one run in 30 aborts.
    for (let count = 0; count < 200; count++) {
      const { code, err } = await run([
        Deno.execPath(),
        "run",
        "-A",
        "--no-config",
        program,
      ]);
      equal(code, 7, err);
    }
  },
);
