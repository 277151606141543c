// No error code is dropped. Each long-running client runs once for each error field of the
// responses that it receives, with a permanent error in that field, and must throw it or warn.

import { equal, ok } from "node:assert/strict";
import type { Host } from "../platform/host/host.ts";
import { createStreams } from "../processing/streams/runtime/streams.ts";
import { wordCount } from "../testing/fixtures/streams_fixture.ts";
import {
  ErrorPlanter,
  PLANTED_TEXT,
} from "../testing/scenarios/commands/planted_errors.ts";
import { CommandCluster } from "../testing/scenarios/commands/world.ts";
import { caseStride } from "../testing/thoroughness.ts";
import { type Consumer, createConsumer } from "./consumer.ts";
import { createGroupConsumer } from "./group_consumer.ts";
import { createProducer } from "./producer.ts";
import { createShareConsumer } from "./share/share_consumer.ts";
import { MemoryDatabases } from "../testing/fixtures/memory_databases.ts";

const RUN_SECONDS = 8;
const CONFIG = {
  "bootstrap.servers": "b1:9093",
  "security.protocol": "SASL_PLAINTEXT",
  "sasl.mechanism": "PLAIN",
  "sasl.username": "admin",
  "sasl.password": "pw",
  "auto.offset.reset": "earliest",
};

interface Scene {
  readonly cluster: CommandCluster;
  readonly host: Host & Required<Pick<Host, "warn">>;
  /** A topic with records; also for a group or an application. */
  readonly name: string;
}
type Client = (scene: Scene) => Promise<void>;

async function pollAndClose(
  consumer:
    & { poll(timeoutMs: number): Promise<unknown> }
    & Pick<Consumer, "close">,
): Promise<void> {
  try {
    for (let i = 0; i < RUN_SECONDS + 3; i++) await consumer.poll(1000);
  } finally {
    await consumer.close();
  }
}

function groupConsumer(
  settings: Record<string, string>,
  isPattern = false,
): Client {
  return ({ host, name }) => {
    const consumer = createGroupConsumer(host, {
      ...CONFIG,
      ...settings,
      "group.id": name,
    });
    consumer.subscribe(isPattern ? new RegExp(name) : name);
    return pollAndClose(consumer);
  };
}

function producer(isTransactional: boolean): Client {
  return async ({ host, name }) => {
    const client = createProducer(host, {
      ...CONFIG,
      ...isTransactional && { "transactional.id": name },
    });
    try {
      if (isTransactional) {
        await client.initTransactions();
        client.beginTransaction();
      }
      await client.send({ topic: name, value: Uint8Array.of(1) });
      if (!isTransactional) return;
      await client.sendOffsets([{ topic: name, partition: 0, offset: 1 }], {
        groupId: name,
      });
      await client.commitTransaction();
    } finally {
      await client.close({ timeoutMs: 0 });
    }
  };
}

function streams(guarantee: string): Client {
  return async ({ cluster, host, name }) => {
    const application = createStreams(
      { ...host, databases: new MemoryDatabases() },
      wordCount(name),
      {
        ...CONFIG,
        "application.id": name,
        "processing.guarantee": guarantee,
        "commit.interval.ms": "1000",
      },
      { onWarning: host.warn },
    );
    try {
      await Promise.race([
        application.start().then(() => application.ended),
        cluster.sleep(RUN_SECONDS * 1000),
      ]);
      if (application.failure) throw application.failure;
    } finally {
      await application.close();
    }
  };
}

const CLIENTS: Readonly<Record<string, Client>> = {
  "producer": producer(false),
  "transactional producer": producer(true),
  "consumer": ({ host, name }) => {
    const consumer = createConsumer(host, CONFIG);
    consumer.assign([{ topic: name, partition: 0 }]);
    return pollAndClose(consumer);
  },
  "classic group consumer": groupConsumer({}),
  "group consumer at the log end": groupConsumer({
    "auto.offset.reset": "latest",
  }),
  "group consumer with a pattern": groupConsumer({}, true),
  "KIP-848 group consumer": groupConsumer({ "group.protocol": "consumer" }),
  "share consumer": ({ host, name }) => {
    const { "auto.offset.reset": _, ...config } = CONFIG;
    const consumer = createShareConsumer(host, { ...config, "group.id": name });
    consumer.subscribe([name]);
    return pollAndClose(consumer);
  },
  "at-least-once stream application": streams("at_least_once"),
  "exactly-once stream application": streams("exactly_once_v2"),
  "mirror": async ({ cluster, host, name }) => {
    const stop = cluster.startInBackground(`mirror start --topics ${name}`);
    await cluster.sleep(RUN_SECONDS * 2000);
    host.warn((await stop()).stderr);
  },
};

for (const [title, client] of Object.entries(CLIENTS)) {
  Deno.test(`the ${title} reports a permanent error at each level of each response`, () =>
    CommandCluster.run(async (cluster) => {
      await cluster.startMirrorTarget();
      await cluster.kq("topic create counts");
      let count = 0;
      const attempt = async (site: string | null) => {
        const name = `t${count++}`;
        await cluster.fill(name);
        await cluster.kq(
          `config set group ${name} share.auto.offset.reset=earliest`,
        );
        await cluster.kq(`offset seek other ${name} 1 --execute`);
        using planter = new ErrorPlanter(site);
        let report = "";
        const warn = (line: string) => void (report += `${line}\n`);
        await client({
          cluster,
          host: { ...cluster.terminal.host, warn },
          name,
        })
          .catch((error) =>
            warn(`thrown: ${error.errorName} ${error.message}`)
          );
        return { planter, report };
      };
      const healthy = await attempt(null);
      ok(!healthy.report.includes("thrown"), healthy.report);
      const stride = /stream|mirror|with a|at the/.test(title)
        ? caseStride(5)
        : 1;
      const dropped: string[] = [];
      for (const [index, site] of [...healthy.planter.seen].entries()) {
        if (index % stride !== 0) continue;
        // The broker does create the topic, and the mirror finds it before it looks at the error.
        if (title === "mirror" && site.startsWith("CreateTopics")) continue;
        const { planter, report } = await attempt(site);
        if (planter.hasStruck && !PLANTED_TEXT.test(report)) {
          dropped.push(`${site}: ${JSON.stringify(report.slice(-200))}`);
        }
      }
      equal(dropped.length, 0, `\n${dropped.join("\n")}`);
    }));
}
