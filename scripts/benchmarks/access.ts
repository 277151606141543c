// The cost of access control, and the accuracy of a quota: see scripts/bench.
//
//   rights   the broker's CPU time for the same small requests, without ACLs
//            and with 100 ACLs on the topic, alternating
//   quota    the throughput of a producer over its quota in 30 s, from its
//            first request on and in steady state, compared with Apache Kafka
//
// short: KQ_BENCH_ROUNDS=1 scripts/bench access

import { createAdmin } from "../../core/client/admin.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import {
  operations,
  patternTypes,
  permissions,
  resourceTypes,
} from "../../core/platform/security/acl/rule.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import {
  type Broker,
  startKafka,
  startKq,
  stopCleanly,
} from "../harness/brokers/single_broker.ts";
import { kafkaClassPath } from "../harness/java/apache_kafka.ts";
import { cpuSeconds } from "../harness/probe.ts";
import { ask, checkResponse, encodeProduce } from "./loads/fsync_load.ts";
import { middle, ROUNDS } from "./report/table.ts";

const TOPIC = "orders";
const RULES = 100;
const REQUESTS = 60_000;
const CONNECTIONS = 4;
const QUOTA_BYTES = 10_000_000;
/** Enough in flight to exceed the quota even on a busy machine. */
const QUOTA_RECORD_BYTES = 60_000;
const QUOTA_CONNECTIONS = 16;
const QUOTA_MS = 30_000;

const kq = Deno.args[0] ?? "dist/kq";
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });

function adminOf({ port }: Broker) {
  return createAdmin(denoHost(), { "bootstrap.servers": `127.0.0.1:${port}` });
}

/** Sends records one at a time on each of several connections, while `isOn`. */
async function send(
  port: number,
  recordBytes: number,
  connectionCount: number,
  isOn: () => boolean,
): Promise<void> {
  await Promise.all(Array.from({ length: connectionCount }, async () => {
    const frame = encodeProduce(TOPIC, 0, recordBytes);
    const buffer = new Uint8Array(1024);
    const connection = await Deno.connect({ hostname: "127.0.0.1", port });
    connection.setNoDelay(true);
    while (isOn()) checkResponse(await ask(connection, frame, buffer));
    connection.close();
  }));
}

async function makeTopic(broker: Broker): Promise<void> {
  const admin = adminOf(broker);
  await admin.createTopics([{ name: TOPIC, partitionCount: 1 }]);
  admin.close();
}

/** CPU time for `REQUESTS` requests, in seconds. */
async function costOf(broker: Broker): Promise<number> {
  let left = REQUESTS;
  const beforeSeconds = cpuSeconds(broker.process.pid);
  await send(broker.port, 100, CONNECTIONS, () => left-- > 0);
  return cpuSeconds(broker.process.pid) - beforeSeconds;
}

async function measureAuthorization(): Promise<void> {
  const plain = await startKq({
    command: kq,
    port: freePorts(),
    directory: `${work}/plain`,
  });
  const ruled = await startKq({
    command: kq,
    port: freePorts(),
    directory: `${work}/ruled`,
    settings: {
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
    },
  });
  try {
    for (const broker of [plain, ruled]) await makeTopic(broker);
    const admin = adminOf(ruled);
    const errors = await admin.createAcls(
      Array.from({ length: RULES }, (_, index) => ({
        resourceType: resourceTypes.Topic,
        resourceName: TOPIC,
        resourcePatternType: patternTypes.Literal,
        principal: index === RULES - 1 ? "User:ANONYMOUS" : `User:u${index}`,
        host: "*",
        operation: operations.All,
        permissionType: permissions.Allow,
      })),
    );
    admin.close();
    if (errors.some((error) => error !== null)) throw errors[0];
    const costs = new Map<Broker, number[]>([[plain, []], [ruled, []]]);
    // The first round warms up both.
    for (let round = 0; round <= ROUNDS; round++) {
      const order = round % 2 === 0 ? [plain, ruled] : [ruled, plain];
      for (const broker of order) {
        const cost = await costOf(broker);
        if (round > 0) costs.get(broker)!.push(cost);
      }
    }
    const [without, with100] = [plain, ruled].map((each) =>
      middle(costs.get(each)!)
    );
    const percent = (with100 / without - 1) * 100;
    console.log(
      `${REQUESTS} requests of one record: ${
        without.toFixed(2)
      } s of processor time without rules, ${
        with100.toFixed(2)
      } s with ${RULES} on the topic (${percent.toFixed(1)} %)`,
    );
  } finally {
    for (const broker of [plain, ruled]) await stopCleanly(broker);
  }
}

async function measureQuota(broker: Broker): Promise<void> {
  try {
    await makeTopic(broker);
    const admin = adminOf(broker);
    await admin.alterQuotas(
      [{ entityType: "client-id", entityName: "bench" }],
      new Map([["producer_byte_rate", QUOTA_BYTES]]),
    );
    admin.close();
    await new Promise((done) => setTimeout(done, 1000));
    let sent = 0;
    const marks: number[] = [0];
    const timer = setInterval(() => marks.push(sent), QUOTA_MS);
    await send(broker.port, QUOTA_RECORD_BYTES, QUOTA_CONNECTIONS, () => {
      sent += QUOTA_RECORD_BYTES;
      return marks.length < 3;
    });
    clearInterval(timer);
    const [first, second] = [1, 2].map((index) =>
      (marks[index] - marks[index - 1]) / QUOTA_MS / 1000
    );
    console.log(
      `${broker.name}, quota of ${QUOTA_BYTES / 1e6} MB/s: ${
        first.toFixed(1)
      } MB/s in the first 30 s, ${second.toFixed(1)} MB/s in the next`,
    );
  } finally {
    await stopCleanly(broker);
  }
}

try {
  await measureQuota(
    await startKq({ command: kq, port: freePorts(), directory: `${work}/kq` }),
  );
  const classPath = await kafkaClassPath();
  if (classPath !== null) {
    const port = freePorts(2);
    await measureQuota(
      await startKafka({ classPath, port, directory: `${work}/kafka` }),
    );
  }
  await measureAuthorization();
} finally {
  await Deno.remove(work, { recursive: true });
}
