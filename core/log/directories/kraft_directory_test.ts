import { deepStrictEqual, ok, rejects } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { TestBroker } from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { writeFileUnsynced } from "../../platform/host/replace_file.ts";

function formatted(...folders: string[]) {
  const sim = simHost(1);
  const { disk } = sim.host;
  for (const name of folders) disk.makeDirectory(`/data/logs/${name}`);
  writeFileUnsynced(
    disk,
    "/data/logs/meta.properties",
    encodeUtf8("version=1\nnode.id=1\ncluster.id=q1Sh-9_ISia_zwGINzRvyQ\n"),
  );
  return sim;
}

Deno.test("A broker does not start on partitions of a KRaft cluster without a KRaft configuration, and changes nothing", async () => {
  const sim = formatted("__cluster_metadata-0", "orders-0");
  const { disk } = sim.host;
  const names = () => [...disk.list("/data"), ...disk.list("/data/logs")];
  const before = names();
  await sim.run(() =>
    rejects(TestBroker.start(sim.host), /holds 1 partition of .* KRaft mode/)
  );
  deepStrictEqual(names(), before);
});

Deno.test("A directory that was only formatted for KRaft is used, also at the next start", async () => {
  const sim = formatted(".");
  await sim.run(async () => {
    const first = await TestBroker.start(sim.host);
    await first.createTopic("t");
    await first.stop();
    const second = await TestBroker.start(sim.host);
    ok(second.broker.logDirs.log("t", 0) !== undefined);
    await second.stop();
  });
});
