// A source that keeps no token, as Apache Kafka. The simulations cover kq sources.

import { match, rejects } from "node:assert/strict";
import type { Admin } from "../../../client/admin.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { describeBackupClaimsRequest } from "../../../platform/wire/kafka/messages/store_claims.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { SimObjectStore } from "../../../testing/sim/object_store.ts";
import type { TopicState } from "../format/manifest.ts";
import { Repository } from "../format/repository.ts";
import { LocationGuard } from "./location_guard.ts";

Deno.test("without a token, a reinstall, a takeover and a lost mount are still recognized", async () => {
  const sim = simHost(1), { host } = sim, bucket = new SimObjectStore(1);
  const cluster = {
    host,
    metadata: { clusterId: "same", nodes: new Map() },
    deadline: () => 0,
    callAny: () => Promise.reject(new KafkaError("UNSUPPORTED_VERSION")),
  };
  const open = (allowsNewCluster = false) =>
    new LocationGuard(
      { cluster } as unknown as Admin,
      new Repository(bucket.connect(host.clock), null),
      { allowsNewCluster },
    );
  const [oldId, newId] = ["B", "C"].map((letter) => letter.repeat(22));
  const base = {
    clusterId: "same",
    topics: [{ topicId: oldId } as TopicState],
  };
  await sim.run(async () => {
    const follower = open();
    await follower.check(base, [oldId, newId]);
    await follower.beforeWrite();
    const objects = bucket.swap(new Map());
    await rejects(follower.beforeWrite(), /is empty, although/);
    bucket.swap(objects);
    await follower.beforeWrite();
    await rejects(
      open().check(base, [newId]),
      /none of which exists.* --new-cluster/,
    );
    const successor = open(true);
    await successor.check(base, [newId]);
    await successor.beforeWrite();
    await rejects(follower.beforeWrite(), /last written by another cluster/);
  });
});

Deno.test("a backup goes on if the claim reaches a broker that is not upgraded yet", async () => {
  const sim = simHost(1), { host } = sim, bucket = new SimObjectStore(1);
  const cluster = {
    host,
    metadata: { clusterId: "same", nodes: new Map() },
    deadline: () => 0,
    callAny: ({ request }: { request: object }) =>
      request === describeBackupClaimsRequest
        ? Promise.resolve({ errorCode: 0, version: -1, records: [] })
        : Promise.reject(new KafkaError("UNSUPPORTED_VERSION")),
  };
  const guard = new LocationGuard(
    { cluster } as unknown as Admin,
    new Repository(bucket.connect(host.clock), null),
    { allowsNewCluster: false },
  );
  await sim.run(() => guard.beforeWrite());
  match([...bucket.objects.keys()].join(), /^claims\/0+1_\w+_none$/);
});
