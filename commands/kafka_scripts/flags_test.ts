// scripts/conformance/kafka_scripts/flag_pairs.ts compares every pair of action and flag with
// Apache Kafka's tools. These cases also cover values and third flags.

import { deepEqual, equal, match } from "node:assert/strict";
import type { Host } from "../../core/platform/host/host.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { withBrokers } from "../../core/testing/fixtures/broker_world.ts";
import { withKraftWorld } from "../../core/testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { runScript } from "../../core/tools/cli/run_script.ts";
import { commands } from "../mod.ts";
import { kafkaScripts } from "./mod.ts";

await loadLazyModules();

type Script = (
  line: string,
) => Promise<{ code: number; out: string; err: string }>;

const ACLS = "acls --authorizer-properties zookeeper.connect=zk:2181";
const ADD = `${ACLS} --add --topic t --allow-principal User:b`;
const REMOVE = `${ACLS} --remove --force --topic t`;

function scriptOn(host: Host, address: string): Script {
  return async (line) => {
    const process = new FakeProcess({ env: { KQ_BOOTSTRAP_SERVER: address } });
    const code = await runScript(`kafka-${line}`.split(" "), {
      host,
      process,
      table: commands,
    }, kafkaScripts);
    return { code, out: process.stdout, err: process.stderr };
  };
}

function withScripts(test: (script: Script) => Promise<void>): Promise<void> {
  return withBrokers(1, async (world) => {
    const script = scriptOn(world.host(1), "b1:9092");
    for (
      const line of [
        "topics --create --topic t",
        "topics --create --topic u",
        "consumer-groups --reset-offsets --group g --topic t --topic u --to-latest --execute",
        `${ACLS} --add --topic t --allow-principal User:a`,
      ]
    ) equal((await script(line)).code, 0, line);
    await test(script);
  });
}

Deno.test("a flag that must not be ignored fails the script before any change", () =>
  withScripts(async (script) => {
    const state = () =>
      Promise.all(
        [
          "topics --describe",
          "consumer-groups --describe --all-groups",
          `${ACLS} --list`,
        ].map(script),
      );
    const before = await state();
    const [, otherId] = /Topic: u\tTopicId: (\S+)/.exec(before[0].out)!;
    for (
      const [line, advice] of [
        ["topics --delete --topic t --config flush.ms=1", /--delete-config/],
        ["topics --delete --topic t --partitions 1", /kafka-delete-records/],
        ["topics --delete --topic t --unavailable-partitions", /--describe/],
        [`topics --delete --topic t --topic-id=${otherId}`, /the id of u/],
        ["topics --list --under-replicated-partitions", /--describe/],
        [
          "topics --describe --topics-with-overrides --at-min-isr-partitions",
          /each filter/,
        ],
        ["topics --alter --topic t --replication-factor 3", /kq topic alter/],
        [
          "topics --alter --topic t --partitions 3 --replication-factor 3",
          /kq topic alter/,
        ],
        [
          "topics --create --topic v --replica-assignment 1 --partitions 3",
          /gives 1, not 3/,
        ],
        ["consumer-groups --delete --group g --topic t", /--delete-offsets/],
        ["consumer-groups --delete --group g --dry-run", /kq group delete/],
        [
          "consumer-groups --delete --group g --to-earliest --execute",
          /--reset-offsets/,
        ],
        ["consumer-groups --delete --group x --all-groups", /every group/],
        [
          "consumer-groups --delete-offsets --group g --topic t --dry-run",
          /kq offset delete/,
        ],
        [
          "consumer-groups --describe --group g --to-earliest --execute",
          /--reset-offsets/,
        ],
        [`${REMOVE} --principal User:b`, /--allow-principal/],
        [`${REMOVE} --operation Read`, /all ACLs/],
        [`${REMOVE} --allow-host 127.0.0.9`, /--allow-principal/],
        [`${ADD} --deny-host 127.0.0.9`, /--deny-principal/],
        [`${ADD} --idempotent`, /IdempotentWrite/],
        [`${ADD} --producer --operation Read`, /second command/],
        ["configs --describe --topic t --add-config flush.ms=1", /--alter/],
        [
          "configs --alter --entity-type topics --entity-name t --entity-name u --add-config flush.ms=1",
          /u would not be changed/,
        ],
        [
          "configs --alter --topic t --add-config flush.ms=1 --delete-config flush.ms",
          /both added and deleted/,
        ],
        [
          "leader-election --election-type unclean --all-topic-partitions --partition 0",
          /use --topic/,
        ],
      ] as const
    ) {
      const { code, out, err } = await script(line);
      deepEqual([code, out], [1, ""], line);
      match(err, advice);
    }
    deepEqual(await state(), before);
  }));

Deno.test("a script whose result is right without a flag runs, and names only that flag", () =>
  withScripts(async (script) => {
    for (
      const [line, ...ignored] of [
        ["topics --list --partitions 3", "--partitions"],
        [
          "topics --alter --topic t --partitions 2 --replication-factor 1",
          "--replication-factor",
        ],
        ["topics --alter --topic u --partitions 2 --replica-assignment 1,1"],
        [
          "topics --create --topic v --replica-assignment 1,1 --partitions 2",
          "--partitions",
        ],
        [
          "topics --alter --topic t --partitions 3 --replication-factor -1",
          "--replication-factor",
        ],
        ["topics --delete --topic v --if-exists"],
        ["consumer-groups --describe --group g --state --members", "--state"],
        [
          "consumer-groups --delete-offsets --group g --topic u --to-earliest",
          "--to-earliest",
        ],
        ["consumer-groups --delete --group g --execute", "--execute"],
        [`${ADD} --producer --operation Write`, "--operation"],
        [`${ADD} --producer --group g`, "--group"],
        [`${ADD} --producer --idempotent --cluster`],
        [`${REMOVE} --operation All`, "--operation"],
        ["get-offsets --topic-partitions t:0 --topic u", "--topic"],
        ["cluster cluster-id --id 1", "--id"],
      ]
    ) {
      const { code, err } = await script(line);
      deepEqual(
        [code, err.match(/\S+(?= has no effect)/g) ?? []],
        [0, ignored],
        `${line}: ${err}`,
      );
    }
  }));

Deno.test("kafka-acls.sh warns of an ACL that cannot match, and of a removal that removes nothing", () =>
  withScripts(async (script) => {
    const revoke = `${REMOVE} --allow-principal User:b`;
    for (
      const [line, warning] of [
        [
          `${ACLS} --add --deny-principal User:b --topic secret*`,
          /can never match: .*prefixed ACL/,
        ],
        [`${ADD} --operation Read`, /^$/],
        [revoke, /no ACL was removed .*--operation/],
        [`${revoke} --operation Read`, /^$/],
        [`${revoke} --operation Read`, /no ACL was removed [^;]*$/],
      ] as const
    ) {
      const { code, err } = await script(line);
      equal(code, 0, line);
      match(err, warning);
    }
  }));

Deno.test("kafka-features.sh disable applies --metadata, with a warning", () =>
  withKraftWorld({ 1: "broker,controller" }, async (world) => {
    await world.start();
    await world.untilSettled();
    const script = scriptOn(world.host, "n1:9092");
    const [, level] = /metadata\.version .*Level: (\S+)/.exec(
      (await script("features describe")).out,
    )!;
    const { code, out, err } = await script(
      `features disable --metadata ${level}`,
    );
    equal(code, 0, out + err);
    match(err, /^warning: --metadata with disable lowers/);
  }));
