// Clients that cannot connect, are denied, fall behind or are stuck.

import { equal, match } from "node:assert/strict";
import { createAdmin } from "../../../../client/admin.ts";
import { DAY_MS, MINUTE_MS } from "../../../../platform/base/units.ts";
import { writeHanging } from "../../../hanging_transaction.ts";
import type { Remedy } from "../remedy.ts";

const CONNECT = "troubleshooting.md#A client cannot connect";

export const clientRemedies: readonly Remedy[] = [
  {
    name: "a broker advertises an unreachable address",
    causes: { events: ["shutdown 1"], mayFindings: ["client-network"] },
    sections: [CONNECT],
    run: async (site, operator) => {
      await site.restart(
        1,
        "advertised.listeners=CLIENTS://kq1:9999,CONTROLLER://kq1:9093",
      );
      await operator.sees(
        "kq doctor --only addresses",
        /broker 1 sends clients to kq1:9999/,
      );
      await site.restart(
        1,
        "advertised.listeners=CLIENTS://kq1:9092,CONTROLLER://kq1:9093",
      );
    },
  },
  {
    name: "a client leaks connections",
    sections: [CONNECT],
    run: async (site, operator) => {
      await site.kq("config set broker 1 max.connections=30");
      const { net } = site.sim.hostOf(4);
      const leaked = await Promise.all(
        Array.from(
          { length: 30 },
          () => net.connect({ host: "kq1", port: 9092 }),
        ),
      );
      await operator.sees(
        "kq doctor --only clients",
        /connection limit is reached.* kq4.*Fix: restart it/,
      );
      for (const connection of leaked) connection.close();
    },
  },
  {
    name: "producers strain a node's memory",
    causes: { events: ["shutdown 1"], mayEvents: ["produce-slow"] },
    findings: [
      "strain_remedies.ts: kq quota set",
      "strain_remedies.ts: kq quota set",
    ],
    run: async (site, operator) => {
      await site.restart(1, "queued.max.request.bytes=2000000");
      await site.untilHealthy();
      await site.kq("topic create bulk --replica-assignment 1:2:3");
      const user = await site.createUser("loader");
      await site.kq("acl add loader write --topic bulk");
      const stdin = `${"x".repeat(900_000)}\n`.repeat(2);
      site.sim.operator.net.slow("operator", "kq1", 300);
      await Promise.all(
        Array.from(
          { length: 8 },
          () => site.kq(`produce bulk ${user}`, { stdin }),
        ),
      );
      site.sim.operator.net.heal();
      // The report stays for a day, as a record of the peak.
      const [command] = await operator.reads(
        "kq doctor --only clients",
        /kq quota set .*/,
      );
      await operator.follows(command);
      match(await site.kq("quota list"), /loader/);
    },
  },
  {
    name: "a client has the wrong protocol, CA or password",
    sections: ["troubleshooting.md#TLS or authentication fails"],
    runsOn: "processes",
    run: async (site, operator) => {
      const path = site.path("client.properties");
      const correct = site.readFile(site.path("site/admin.properties"));
      await site.kq(`certs create ${site.path("other")} --host localhost`);
      const mistakes = [
        ["SASL_SSL", "SASL_PLAINTEXT", /expects TLS/],
        ["site/ca.crt", "other/ca.crt", /\bCA\b/],
        [/password=".*"/, 'password="wrong"', /due to invalid credentials/],
      ] as const;
      for (const [right, wrong, error] of mistakes) {
        site.writeFile(path, correct.replace(right, wrong));
        await operator.sees(`kq topic list --command-config ${path}`, error);
      }
      site.writeFile(path, correct);
      await operator.follows(
        "kq cluster info --command-config client.properties",
        { fill: { "client.properties": path } },
      );
    },
  },
  {
    name: "a consumer lacks its ACLs",
    sections: ["troubleshooting.md#A request is not authorized"],
    run: async (site, operator) => {
      const user = await site.createUser("billing");
      await operator.sees(
        `kq consume orders --group billing --until-end ${user}`,
        /No permission to describe topic orders/,
      );
      await operator.sees(
        `kq produce orders ${user}`,
        /No permission to describe topic orders/,
      );
      await operator.follows("kq acl check billing read --topic orders", {
        exitCode: 3,
      });
      await operator.follows(
        "kq acl add billing read --topic orders --group billing",
      );
    },
  },
  {
    name: "a record is too large",
    sections: ["troubleshooting.md#A record is too large"],
    run: async (site, operator) => {
      const value = "x".repeat(2_000_000);
      const fill = { "scan.txt": site.path("scan.txt") };
      site.writeFile(fill["scan.txt"], value);
      await site.kq("topic create scans");
      match(
        await operator.follows("kq produce scans scan.txt", {
          fill,
          exitCode: 1,
        }),
        /MESSAGE_TOO_LARGE/,
      );
      await operator.follows(/kq config set .*/);
      await operator.follows("kq produce scans scan.txt", { fill });
      site.acknowledged.set("scans", [value]);
    },
  },
  {
    name: "a group has had no consumer for days",
    sections: ["troubleshooting.md#Consumer lag does not fall"],
    findings: [
      "consumer_checks.ts: kq group describe",
      "consumer_checks.ts: kq offset export",
    ],
    run: async (site, operator) => {
      await site.kq(
        "offset reset billing --topic orders --to-earliest --execute",
      );
      await site.skipTime(4 * DAY_MS);
      await operator.sees(
        "kq group list --lag",
        /billing +Empty .* 10 +orders/,
      );
      await operator.sees(
        "kq doctor --only idle-groups",
        /has no members and a lag of 10/,
      );
      await operator.sees(
        "kq doctor --only offset-retention",
        /has left records unread/,
      );
      match(await operator.follows("kq group describe billing"), /orders/);
      match(await operator.follows("kq offset export billing"), /orders,0,0/);
      const consumer = site.background("consume orders --group billing");
      match(
        await operator.follows("kq group describe billing --activity"),
        /POSITION/,
      );
      await consumer.stop();
    },
  },
  {
    name: "a consumer's offset was purged",
    sections: [
      "troubleshooting.md#A consumer gets nothing, or gets records twice",
    ],
    run: async (site, operator) => {
      await site.kq(
        "offset reset billing --topic orders --to-earliest --execute",
      );
      await site.kq("topic purge orders --all --yes");
      site.acknowledged.delete("orders");
      const consumer = site.background("consume orders --group billing");
      await operator.reads(
        "kq cluster events --topic orders",
        /offset-out-of-range/,
      );
      match(await operator.follows("kq group describe billing"), /orders/);
      await operator.reads(
        "kq cluster events --group billing",
        /offsets.reset/,
      );
      await consumer.stop();
    },
  },
  {
    name: "records with old timestamps expire at once",
    sections: ["troubleshooting.md#Records are missing"],
    run: async (site, operator) => {
      await site.kq("topic create history --partitions 1 -c retention.ms=1d");
      await site.kq(
        "offset reset billing --topic history --to-earliest --execute",
      );
      await site.kq("produce history -i ndjson --yes", {
        stdin: '{"timestamp": 1000000000000, "value": "old"}',
      });
      await site.sleep(6 * MINUTE_MS);
      await operator.reads(
        "kq cluster events --topic history --kind records-expired",
        /older than retention.ms=86400000/,
      );
      match(await operator.follows("kq consume history --count"), /^0$/m);
      const fill = { GROUP: "billing" };
      match(
        await operator.follows("kq group describe GROUP", { fill }),
        /history/,
      );
      await operator.follows("kq group describe GROUP --members", { fill });
    },
  },
  {
    name: "a producer without idempotence repeats a write that has timed out",
    sections: ["troubleshooting.md#Records are repeated or out of order"],
    causes: { mayEvents: ["produce-slow 2"] },
    run: async (site, operator) => {
      await site.kq("topic create retried --replica-assignment 1:2");
      const producer = site.background(
        "produce retried --rate 5 -X client.id=shop -X enable.idempotence=false -X request.timeout.ms=300",
        "x\n".repeat(100),
      );
      await site.sleep(1000);
      await site.machines.network!.cutLink(1, 2);
      await site.sleep(1500);
      await site.machines.network!.heal();
      await site.sleep(5000);
      const fill = { orders: "retried" };
      match(
        await operator.follows("kq topic producers orders", { fill }),
        /shop .* all +(no|false) +none$/m,
      );
      match(
        await operator.follows("kq cluster events --topic orders", { fill }),
        /produce-unconfirmed .*client shop.*a retry may duplicate/s,
      );
      await producer.stop();
      // Its two replicas would stop the rolling restart.
      await site.kq("topic delete retried --yes");
    },
  },
  {
    name: "a member keeps leaving its group",
    sections: ["troubleshooting.md#A group keeps rebalancing"],
    run: async (site, operator) => {
      const consume =
        "consume orders --group billing -X heartbeat.interval.ms=300 -X client.id=";
      const steady = site.background(`${consume}steady`);
      await site.sleep(5000);
      const memberIds = new Set<string>();
      for (let round = 0; round < 30; round++) {
        const flaky = site.background(`${consume}flaky`);
        await site.sleep(700);
        const members = await operator.follows(
          "kq group describe billing --members",
        );
        memberIds.add(/flaky-\S+/.exec(members)![0]);
        await flaky.stop();
        await site.sleep(500);
      }
      equal(memberIds.size, 30);
      match(
        await operator.follows("kq cluster events --group billing"),
        /rebalance .*flaky.*left/,
      );
      match(
        await operator.follows("kq client list --top"),
        /rebalances.*flaky/,
      );
      await operator.reads("kq group list", /billing +Stable/);
      await steady.stop();
    },
  },
  {
    name: "records are deleted before a group reads them",
    findings: [
      "event_checks.ts: kq group describe",
      "event_checks.ts: kq cluster events",
    ],
    run: async (site, operator) => {
      await site.kq("topic create visits -p 1");
      await site.kq("produce visits", { stdin: "a\nb\nc\n" });
      await site.kq("offset seek archive visits 0 --execute");
      await site.kq("topic purge visits --all --yes");
      const doctor = "kq doctor --only unread-records";
      await operator.reads(doctor, /3 offsets were deleted/);
      match(await operator.follows("kq group describe archive"), /deleted/);
      const consumer = site.background(
        "consume visits --group archive -X auto.offset.reset=earliest",
      );
      await operator.reads(doctor, /deleted at least 3 offsets/);
      match(
        await operator.follows("kq cluster events --group archive"),
        /unread-deleted/,
      );
      await consumer.stop();
    },
  },
  {
    name: "a transaction hangs",
    sections: ["troubleshooting.md#A read_committed consumer is stuck"],
    findings: [
      "retention_check.ts: kq txn list",
      "retention_check.ts: kq txn find-hanging",
      "consumer_checks.ts: kq txn abort",
    ],
    run: async (site, operator) => {
      await site.kq(
        "config set broker default transaction.partition.verification.enable=false",
      );
      await site.kq("topic create t");
      await writeHanging(createAdmin(site.sim.host, site.clientSettings), {
        producerId: 7777,
        ageMs: DAY_MS / 2,
      });
      await site.produce("t");
      await operator.sees(
        "kq consume t --isolation-level read_committed --until-end",
        /an open transaction holds them back/,
      );
      await operator.follows("kq txn list --state Ongoing");
      match(await operator.follows("kq txn find-hanging"), /7777/);
      const [abort] = await operator.sees(
        "kq doctor --only transactions",
        /kq txn abort .*/,
      );
      await operator.follows(abort);
      await operator.follows(abort, { fill: { "--dry-run": "--yes" } });
    },
  },
];
