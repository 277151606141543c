// A broker whose coordinator ensemble is lost. Its settings, users, ACLs and quotas are
// only in the broker's copy of the metadata.

import { deepStrictEqual, equal } from "node:assert/strict";
import { overrides, startBroker, startCoordinator } from "../servers.ts";
import {
  committedRecords,
  eventually,
  type Scenario,
  type ScenarioRun,
} from "./scenario.ts";

export const metadataCopy: Scenario = {
  name: "metadata_copy",
  title: "lost metadata is rebuilt from a broker's copy",

  async write(run) {
    run.defer(() =>
      Deno.remove(`${run.folder}/coordinator`, { recursive: true })
    );
    const kq = await start(run, await startEmptyCoordinator(run));
    await kq.ok(
      "topic create orders --partitions 1 -c max.message.bytes=900000",
    );
    await kq.ok("produce orders --transactional-id writer", "a\nb\n");
    await kq.ok("consume orders --group billing -s earliest -n 1");
    await kq.ok("user create alice --password-file -", "alice-secret");
    await kq.ok("acl add alice read --topic orders");
    await kq.ok("config set broker default log.cleaner.threads=2");
    await kq.ok("quota set --user alice produce=10MB/s");
    const copy = `${run.folder}/broker/.kq-metadata`;
    await eventually(
      async () => /producer_byte_rate/.test(await Deno.readTextFile(copy)),
      true,
    );
  },

  async verify(run) {
    const flags = await startEmptyCoordinator(run);
    await run.offlineCli(...flags).fields(
      "cluster recover --override broker.id=1 --override log.dirs={data}/broker --yes",
    );
    const kq = await start(run, flags);
    await kq.ok("wait cluster --healthy --interval 50ms");
    await kq.values("config get topic orders");
    await kq.values("config get broker default");
    await kq.values("user list");
    await kq.values("acl list");
    await kq.values("quota list");
    equal(await kq.ok("consume orders --group billing -n 1"), "b\n");
    await kq.ok("produce orders --transactional-id writer", "c\n");
    deepStrictEqual(
      await committedRecords(kq, "orders"),
      ["0:0:a", "0:1:b", "0:3:c"],
    );
  },
};

/** @returns The flags that connect a broker to it. */
async function startEmptyCoordinator(run: ScenarioRun): Promise<string[]> {
  const { address } = await run.own(
    startCoordinator(`${run.folder}/coordinator`),
  );
  return overrides(`zookeeper.connect=${address}`);
}

async function start(run: ScenarioRun, flags: readonly string[]) {
  const broker = await run.own(startBroker(`${run.folder}/broker`, [
    ...flags,
    ...overrides(
      "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
      "super.users=User:ANONYMOUS",
      "offsets.topic.replication.factor=1",
      "transaction.state.log.replication.factor=1",
      "transaction.state.log.min.isr=1",
    ),
  ]));
  return run.cli("-b", broker.address);
}
