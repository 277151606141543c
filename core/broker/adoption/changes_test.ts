import { match, ok, strictEqual } from "node:assert/strict";
import { loadBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";
import type { MetadataRecordInput } from "../../log/metadata_log/records.ts";
import { DATA, SimNode } from "../../testing/fixtures/adopting_node.ts";
import {
  configRecord,
  featureRecord,
  FIRST_SEGMENT,
  ordersCluster,
  writeKafkaNode,
} from "../../testing/fixtures/kraft_data.ts";
import { until } from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { adoptionChanges, hasKafka3Data } from "./changes.ts";
import { inspectNode } from "./inspect_node.ts";
import { localNode } from "./local_node.ts";

function withData(
  more: readonly MetadataRecordInput[],
  test: (node: SimNode) => void | Promise<void>,
): Promise<void> {
  const sim = simHost(1, { name: "n1" });
  return sim.run(async () => {
    const records = [
      ...ordersCluster([1]).filter(({ kind }) => kind !== "config"),
      ...more,
    ];
    await writeKafkaNode(sim.host.disk, DATA, {
      nodeId: 1,
      records,
      orders: ["a", "b"],
    });
    await test(new SimNode(sim, 1, [1]));
  });
}

function load({ settings }: SimNode) {
  const { config, texts } = loadBrokerConfig({
    overrides: Object.entries(settings).map((pair) => pair.join("=")),
  });
  return { local: localNode(config)!, texts };
}

function changesOf(node: SimNode) {
  const { host } = node.sim;
  const { local, texts } = load(node);
  return adoptionChanges(
    host,
    local,
    texts,
    inspectNode(host.disk, local)!.log!.image,
  );
}

Deno.test("the adoption logs what retention then deletes", () =>
  withData([], async (node) => {
    const { sizeBytes } = node.sim.host.disk.stat(
      `${DATA}/orders-0/${FIRST_SEGMENT}`,
    )!;
    node.settings["log.initial.task.delay.ms"] = "1000";
    await node.start();
    ok(
      node.lines.some((line) =>
        line.endsWith(`will delete ${sizeBytes} bytes: ${sizeBytes} of orders`)
      ),
    );
    await until(
      node.sim.host,
      () => node.lines.some((line) => line.includes(`${sizeBytes} bytes): `)),
    );
    await node.stop();
  }));

Deno.test("dynamic settings count for the retention preview", async () => {
  const forever = configRecord(4, "", "log.retention.ms", "-1");
  const cases: [MetadataRecordInput[], RegExp][] = [
    [[forever], /nothing$/],
    [[configRecord(2, "orders", "cleanup.policy", "compact")], /nothing$/],
    [[forever, configRecord(2, "orders", "retention.bytes", "1")], /nothing$/],
    [
      [forever, configRecord(2, "orders", "retention.bytes", "0")],
      /of orders$/,
    ],
  ];
  for (const [records, expected] of cases) {
    await withData(
      records,
      (node) => match(changesOf(node).at(-1)!, expected),
    );
  }
});

Deno.test("the release of the data is known before and after the adoption", async () => {
  for (const [level, isKafka3] of [[21, true], [33, false]] as const) {
    await withData([featureRecord("metadata.version", level)], async (node) => {
      const check = () =>
        strictEqual(
          hasKafka3Data(node.sim.host.disk, load(node).local),
          isKafka3,
        );
      check();
      await node.start();
      await node.stop();
      node.sim.host.disk.remove(
        `${DATA}/__cluster_metadata-0/${FIRST_SEGMENT}`,
      );
      check();
    });
  }
});
