// Calls every function and method of the clients and of `kq/testing`, against a test cluster.
// check_api.cjs verifies that none is missing.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import * as kq from "kq";
import { startBroker } from "kq/testing";

const broker = await startBroker({
  brokers: 2,
  faults: true,
  topics: ["t", { name: "c", config: { "cleanup.policy": "compact" } }],
  settings: {
    "authorizer.class.name":
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  },
});
const config: kq.ConfigTexts = broker.clientConfig;
const place: kq.TopicPartition = { topic: "t", partition: 0 };
const earliest: kq.OffsetQuery = {
  ...place,
  timestampMs: kq.OffsetAt.earliest,
};
const admin = kq.createAdmin(config);

/** Fails for a result with an error. */
function succeeded<T extends { readonly error: Error | null }>(
  results: readonly T[],
): T {
  for (const { error } of results) if (error !== null) throw error;
  return results[0];
}

/** Metadata reaches all brokers a moment after a change. */
async function until(condition: () => Promise<unknown>): Promise<void> {
  for (let attempt = 0; !await condition(); attempt++) {
    ok(attempt < 600, `${condition}`);
    await sleep(100);
  }
}

async function producers(): Promise<void> {
  const producer = kq.createProducer(config);
  equal((await producer.partitionsFor("t")).length, 1);
  equal((await producer.send({ topic: "t", value: "a" })).offset, 0);
  const callback: kq.DeliveryCallback = (error) => equal(error, null);
  await producer.sendNoWait({ topic: "t", value: "b" }, callback);
  await producer.flush();
  deepEqual(producer.obstacles(), []);
  await producer.close();
  ok(producer.metrics()[0].value > 0);

  const transactional = kq.createProducer({
    ...config,
    "transactional.id": "x",
  });
  await transactional.initTransactions();
  transactional.beginTransaction();
  await transactional.sendOffsets([{ ...place, offset: 1 }], {
    groupId: "copied",
  });
  await transactional.commitTransaction();
  transactional.beginTransaction();
  await transactional.abortTransaction();
  transactional.beginTransaction();
  await transactional.send({ topic: "c", key: "k", value: "open" });
  equal((await admin.listTransactions({ states: ["Ongoing"] })).length, 1);
  equal(
    succeeded(await admin.describeTransactions(["x"])).value!.state,
    "Ongoing",
  );
  const open = { topic: "c", partition: 0 };
  const [writer] = succeeded(await admin.describeProducers([open])).value!;
  await admin.abortTransaction({ ...open, ...writer });
  succeeded(await admin.fenceProducers(["x"]));
  await rejects(transactional.commitTransaction(), kq.FatalTransactionError);
  await transactional.close();
}

async function consumer(): Promise<void> {
  const reader = kq.createConsumer(config);
  equal((await reader.partitionsFor("t")).length, 1);
  equal(succeeded(await reader.beginningOffsets([place])).value!.offset, 0);
  equal(succeeded(await reader.endOffsets([place])).value!.offset, 2);
  equal(
    succeeded(await reader.offsetsForTimes([{ ...place, timestampMs: 0 }]))
      .value!.offset,
    0,
  );
  reader.assign([place]);
  reader.seekToEnd();
  equal(await reader.position(place), 2);
  reader.seekToTimestamp([earliest]);
  reader.seekToBeginning();
  reader.seek(place, 1);
  reader.pause([place]);
  reader.wakeup();
  deepEqual(await reader.poll(60_000), []);
  reader.resume([place]);
  await until(async () => (await reader.poll(100)).length > 0);
  deepEqual([
    reader.currentPosition(place),
    reader.positions()[0].offset,
    reader.lag(place),
  ], [2, 2, 0]);
  ok(Array.isArray(reader.obstacles()));
  reader.close();
  ok(reader.metrics()[0].value > 0);
}

async function groups(): Promise<void> {
  const member = kq.createGroupConsumer({
    ...config,
    "group.id": "g",
    "group.instance.id": "i",
    "auto.offset.reset": "earliest",
  });
  let assignedCount = 0;
  const listener: kq.RebalanceListener = {
    onAssigned: () => void assignedCount++,
  };
  member.subscribe("t", listener);
  await rejects(Readable.from(member).toArray(), /stream reads ahead/);
  await rejects(pipeline(member, new Writable()), /stream reads ahead/);
  await until(async () => (await member.poll(100)).length > 0);
  await member.commitAsync();
  await member.commitSync([{ ...place, offset: 1 }]);
  equal((await member.committed([place]))[0].offset, 1);
  equal(member.groupMetadata().groupId, "g");
  ok(Array.isArray(member.obstacles()));
  member.pause([place]);
  member.resume([{ ...place, partition: 9 }, place]);
  member.seek(place, 0);
  await until(async () => (await member.poll(100)).length > 0);
  member.wakeup();
  member.requestRejoin();
  await until(async () => await member.poll(100) && assignedCount > 1);
  ok((await admin.listGroups()).some(({ group }) => group === "g"));
  const { members } = succeeded(await admin.describeGroups(["g"])).value!;
  equal((await admin.describeMembers("g")).members.length, 1);
  await broker.faults.rebalance("g");
  await member.unsubscribe();
  member.assign([place]);
  await member.close({ timeoutMs: 2000 });
  ok(member.metrics()[0].value > 0);
  equal((await admin.removeMembers("g", members)).length, 1);

  succeeded(await admin.alterGroupOffsets("idle", [{ ...place, offset: 2 }]));
  const query: kq.GroupOffsetsQuery = { group: "idle", partitions: null };
  equal(succeeded(await admin.listGroupOffsets([query])).value![0].offset, 2);
  succeeded(await admin.deleteGroupOffsets("idle", [place]));
  succeeded(await admin.deleteGroups(["copied"]));
}

async function queue(): Promise<void> {
  succeeded(await admin.alterShareGroupOffsets("q", [{ ...place, offset: 0 }]));
  const worker = kq.createShareConsumer({ ...config, "group.id": "q" });
  worker.subscribe(["t"]);
  const [first] = await worker.poll(60_000);
  equal(await worker.acknowledge(first, "reject"), null);
  await worker.commitSync();
  worker.wakeup();
  await worker.drain();
  await worker.close();
  ok(worker.metrics()[0].value > 0);
  equal(
    succeeded(await admin.listShareGroupOffsets(["q"])).value![0].counts!
      .discarded,
    1,
  );
  succeeded(await admin.deleteShareGroupOffsets("q", ["t"]));
}

async function topics(): Promise<void> {
  succeeded(await admin.createTopics([{ name: "n", assignments: [[1]] }]));
  succeeded(await admin.createPartitions([{ name: "n", partitionCount: 2 }]));
  await until(async () =>
    (await admin.listTopics()).some(({ name }) => name === "n")
  );
  equal(succeeded(await admin.describeTopics(["t"])).partitions.length, 1);
  const resource = { type: kq.ConfigResourceType.topic, name: "t" };
  succeeded(
    await admin.alterConfigs([{ resource, configs: { "retention.ms": "-1" } }]),
  );
  succeeded(
    await admin.incrementalAlterConfigs([{
      resource,
      changes: [{ name: "retention.ms", operation: "delete", value: null }],
    }]),
  );
  equal(
    succeeded(
      await admin.describeConfigs([resource], { keys: ["retention.ms"] }),
    ).entries.length,
    1,
  );
  ok((await admin.listConfigResources([resource.type])).length >= 2);
  succeeded(await admin.deleteRecords([{ ...place, beforeOffset: 1 }]));
  equal(succeeded(await admin.listOffsets([earliest])).value!.offset, 1);
  const compacted = [{ topic: "c", partition: 0 }];
  succeeded(await admin.compactPartitions(compacted));
  ok(succeeded(await admin.describeCompaction(compacted)).value!.isCompacted);
  const isDeleted = async () => (await admin.listDeletedTopics()).length > 0;
  succeeded(await admin.deleteTopics(["c"]));
  await until(isDeleted);
  equal((await admin.undeleteTopic("c")).name, "c");
  const [{ error }] = await admin.deleteTopics(["n"]);
  equal(kq.outcomeOf(error), "done");
  const [{ error: repeated }] = await admin.deleteTopics(["n"]);
  equal(kq.outcomeOf(repeated), "not-done");
  await until(async () => (await admin.purgeDeletedTopics(["n"])).length > 0);
}

async function cluster(): Promise<void> {
  equal((await admin.describeCluster()).nodes.length, 2);
  ok(succeeded(await admin.apiVersions()).apis.length > 0);
  const [{ path }] =
    succeeded(await admin.describeLogDirs({ brokers: [1] })).directories;
  succeeded(await admin.alterReplicaLogDirs([{ ...place, brokerId: 1, path }]));
  equal((await admin.replicaEndOffsets(1, [place]))[0].offset, 2);
  equal((await admin.describeReplicaLogs(1, [place]))[0].logEndOffset, 2);
  succeeded(
    await admin.alterPartitionReassignments([{ ...place, replicas: [2, 1] }]),
  );
  await until(async () =>
    (await admin.listPartitionReassignments()).length === 0
  );
  equal((await admin.electLeaders("preferred", [place])).length, 1);
  ok(
    (await admin.readMbeans(1, ["kafka.server:type=ReplicaManager,*"])).length >
      0,
  );
}

async function security(): Promise<void> {
  const credentials = [{
    mechanism: "SCRAM-SHA-256",
    iterations: 4096,
  }] as const;
  const secret = new kq.Secret("pw");
  deepEqual([secret.reveal(), secret.toString(), secret.toJSON()], [
    "pw",
    "[hidden]",
    "[hidden]",
  ]);
  succeeded(
    await admin.setPasswords([{ name: "a", password: "pw", credentials }, {
      name: "b",
      password: secret,
      credentials,
    }]),
  );
  await until(async () => (await admin.listUsers()).length === 2);
  succeeded(await admin.deleteUsers([{ name: "a", credentials }]));
  const acl: kq.AclEntry = {
    resourceType: 2,
    operation: 3,
    permissionType: 3,
    resourceName: "t",
    resourcePatternType: 3,
    principal: "User:a",
    host: "*",
  };
  const filter: kq.AclFilter = {
    operation: 3,
    permissionType: 3,
    resourceTypeFilter: 2,
    resourceNameFilter: null,
    patternTypeFilter: 1,
    principalFilter: null,
    hostFilter: null,
  };
  deepEqual(await admin.createAcls([acl]), [null]);
  await until(async () => (await admin.describeAcls(filter)).length === 1);
  succeeded(await admin.deleteAcls(filter));
  await admin.alterQuotas(
    [{ entityType: "user", entityName: "a" }],
    new Map([["producer_byte_rate", 1000]]),
  );
  await until(async () => (await admin.describeQuotas()).length === 1);
}

async function faults(): Promise<void> {
  const fault = await broker.faults.add({ api: "ListOffsets", delayMs: 1 });
  await admin.listOffsets([earliest]);
  ok(await fault.hits() > 0);
  equal((await broker.faults.list()).length, 1);
  await fault.remove();
  await broker.faults.clear();
  ok([1, 2].includes(await broker.faults.moveLeader("t", 0)));
  await broker.faults.pause(2);
  await broker.faults.resume(2);
  await broker.faults.stop(2);
  await broker.faults.start(2);
  await broker.faults.restart(2);
}

function errors(): void {
  const cause = new kq.KafkaError("NETWORK_EXCEPTION", "reason");
  for (
    const error of [
      new kq.ClusterUnreachableError(["a:1"], 1, cause),
      new kq.AbortableTransactionError("reason", cause),
      new kq.FatalTransactionError("reason", cause),
      new kq.ConfigError("reason").at({ source: "file" }),
      new kq.HostError("timedOut", "reason"),
      new kq.SchemaError("reason"),
      new kq.SchemaMismatchError("reason").within("field"),
      new kq.TopologyError("reason"),
    ]
  ) match(error.message, /reason/);
}

try {
  for (
    const step of [
      producers,
      consumer,
      groups,
      queue,
      topics,
      cluster,
      security,
      faults,
      errors,
    ]
  ) {
    await step();
  }
} finally {
  admin.close();
  await broker.stop();
}
