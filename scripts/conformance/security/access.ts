// Sends every API as a principal with few permissions, to kq and to Apache Kafka: both
// must respond alike. kq writes the ACLs into ZooKeeper, for both.
//
// The client under test connects from ::1, and the ACLs are for that address; the
// brokers and the client that prepares their topics come from 127.0.0.1, which may do
// everything.

import { brokerZnodes } from "../../../core/client/zookeeper/broker_znodes.ts";
import { loadBrokerConfig } from "../../../core/platform/config/broker/broker_config_load.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { type Host, sleep } from "../../../core/platform/host/host.ts";
import { AclStore } from "../../../core/platform/security/acl/acl_store.ts";
import { operationsOf } from "../../../core/platform/security/acl/rule.ts";
import type { RulesAbout } from "../../../core/platform/security/acl/rule_book.ts";
import {
  type AccessRequest,
  type AccessResults,
  askAll,
  askers,
  brokerRequests,
  kafkaRequests,
  prepare,
  rulesOf,
} from "../../../core/testing/access_requests.ts";
import { TestClient } from "../../../core/testing/fixtures/broker_fixture.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { waitForBroker } from "../../harness/brokers/single_broker.ts";
import {
  DEFAULT_SETTINGS,
  ServerProcess,
} from "../../harness/ensemble/ensemble_process.ts";
import { kafkaClassPath, toolArgs } from "../../harness/java/apache_kafka.ts";
import { ManagedProcess } from "../../harness/process.ts";
import { writeProperties } from "../../harness/properties.ts";
import type { Cell } from "../report/cell.ts";
import { compareTools, toolResults } from "./access_tools.ts";

export const ACCESS = "access control";

const RESULTS_FILE = new URL(
  "../../../testdata/conformance/access_answers.json",
  import.meta.url,
);
const ANONYMOUS = "User:ANONYMOUS";
/** `::1` as Java writes it, and as ACLs store it. */
const ASKERS_HOST = "0:0:0:0:0:0:0:1";
const START_MAX_MS = 60_000;
/** Time for a broker to learn of new ACLs. */
const NEWS_MS = 1000;

const requests: readonly AccessRequest[] = [
  ...kafkaRequests,
  ...brokerRequests,
];

interface AccessOptions {
  readonly work: string;
  readonly progress: (text: string) => void;
  /** Saves Apache Kafka's responses, for tests without a JVM. */
  readonly isRecording: boolean;
}

/** One cell for each principal. */
export async function runAccess(
  { work, progress, isRecording }: AccessOptions,
): Promise<Cell[]> {
  progress(`== ${ACCESS}`);
  const classPath = await kafkaClassPath();
  if (classPath === null) {
    const reason = "needs Java 25, and Maven for the first run";
    return [{ client: ACCESS, feature: "all", outcome: "skip", reason }];
  }
  const zookeeper = new ServerProcess(1, "zookeeper", `${work}/zk`, classPath);
  zookeeper.configure(DEFAULT_SETTINGS, []);
  zookeeper.spawn();
  try {
    await zookeeper.untilServes(START_MAX_MS);
    const sides: Side[] = [];
    for (const name of ["kafka", "kq"] as const) {
      progress(`  ${name}`);
      const coordinator = `127.0.0.1:${zookeeper.clientPort}`;
      sides.push(await resultsOf({ name, coordinator, work, classPath }));
    }
    const [{ results: kafka }, { results: kq }] = sides;
    if (isRecording) {
      const text = JSON.stringify(kafka, null, 1) + "\n";
      await Deno.writeTextFile(RESULTS_FILE, text);
    }
    const tools = compareTools(
      "AclCommand and ConfigCommand",
      sides.map((side) => side.tools),
      progress,
    );
    return [
      { ...tools, client: ACCESS },
      ...Object.keys(askers).map((asker): Cell => {
        const different = Object.keys(kafka[asker]).filter((name) =>
          kafka[asker][name].join() !== kq[asker][name].join()
        );
        for (const name of different) {
          progress(`  ${asker}: ${name}`);
          progress(`    kafka ${kafka[asker][name].join(" | ")}`);
          progress(`    kq    ${kq[asker][name].join(" | ")}`);
        }
        return {
          client: ACCESS,
          feature: `every API as ${asker}`,
          outcome: different.length === 0 ? "pass" : "fail",
          reason: different.join(", "),
        };
      }),
    ];
  } finally {
    await zookeeper.end();
  }
}

/** One broker's results. */
interface Side {
  readonly results: AccessResults;
  readonly tools: ReadonlyMap<string, readonly string[]>;
}

async function resultsOf({ name, coordinator, work, classPath }: {
  readonly name: "kafka" | "kq";
  readonly coordinator: string;
  readonly work: string;
  readonly classPath: string;
}): Promise<Side> {
  const askersPort = freePorts();
  const port = freePorts();
  const file = `${work}/${name}.properties`;
  writeProperties(file, {
    "broker.id": 1,
    "zookeeper.connect": `${coordinator}/${name}`,
    "listeners": `PLAINTEXT://127.0.0.1:${port},SIX://[::1]:${askersPort}`,
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SIX:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
    "log.dirs": `${work}/${name}-data`,
    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    "offsets.topic.replication.factor": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
  });
  const command = name === "kq"
    ? [Deno.env.get("KQ") ?? "scripts/kq", "broker", "start", "--config", file]
    : ["java", ...toolArgs(classPath, "kafka.Kafka", [file])];
  let broker: ManagedProcess | undefined;
  const host = denoHost();
  const rules = await openRules(host, coordinator, name);
  const change = async (changed: readonly RulesAbout[], isIn: boolean) => {
    for (const about of changed) {
      await rules.store.change(about, (now) => [
        ...now.filter(({ host }) => host !== ASKERS_HOST),
        ...isIn ? about.rules : [],
      ]);
    }
    await sleep(host.clock, NEWS_MS);
  };
  const connectTo = async (address: string, port: number) =>
    new TestClient(await host.net.connect({ host: address, port }));
  try {
    // The broker also sends requests to itself, from startup on.
    for (const each of OWNERS) await rules.store.change(each, () => each.rules);
    broker = new ManagedProcess(command, null);
    await waitForBroker(broker, port);
    await prepare(await connectTo("127.0.0.1", port));
    const results: Record<string, AccessResults[string]> = {};
    for (const asker of Object.keys(askers)) {
      const their = rulesOf(asker, { principal: ANONYMOUS, host: ASKERS_HOST });
      await change(their, true);
      const client = await connectTo("::1", askersPort);
      results[asker] = await askAll(client, requests);
      client.io.close();
      await change(their, false);
    }
    return { results, tools: await toolResults(classPath, port) };
  } finally {
    await rules.close();
    await broker?.end("SIGTERM");
  }
}

/** Opens the ACLs of a cluster that has its own subtree. */
async function openRules(host: Host, coordinator: string, name: string) {
  const session = (connect: string) => {
    const overrides = [`zookeeper.connect=${connect}`];
    return brokerZnodes(host, loadBrokerConfig({ overrides }).config, () => {});
  };
  const root = await session(coordinator);
  await root.create(`/${name}`, null, "persistent");
  await root.close();
  const znodes = await session(`${coordinator}/${name}`);
  const store = await AclStore.open({
    znodes,
    clock: host.clock,
    logger: console.error,
    onFailure: console.error,
  });
  const close = () => {
    store.close();
    return znodes.close();
  };
  return { store, close };
}

/** Clients on 127.0.0.1 may do everything. */
const OWNERS: readonly RulesAbout[] = ([
  ["Cluster", "kafka-cluster"],
  ["Topic", "*"],
  ["Group", "*"],
  ["TransactionalId", "*"],
] as const).map(([resourceType, name]) => ({
  resourceType,
  name,
  patternType: "Literal",
  rules: operationsOf[resourceType].map((operation) => ({
    principal: ANONYMOUS,
    host: "127.0.0.1",
    operation,
    permission: "Allow",
  })),
}));
