// A cluster and a location with two of its backups, of which the second is incremental.
// The cluster has one more record, which the next backup must add to the location.

import { deepStrictEqual, equal } from "node:assert/strict";
import { existsSync } from "node:fs";
import { overrides, startBroker } from "../servers.ts";
import {
  committedRecords,
  type Scenario,
  type ScenarioRun,
} from "./scenario.ts";

const FIRST = ["0:0:a", "0:1:b", "1:0:c"];
const SECOND = ["0:0:a", "0:1:b", "0:2:d", "1:0:c"];
const THIRD = ["0:0:a", "0:1:b", "0:2:d", "0:3:e", "1:0:c"];

const ACCESS_SETTINGS = overrides(
  "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
  // Only a super user can back up password hashes.
  "super.users=User:ANONYMOUS",
);

export const plainBackup: Scenario = backupScenario("plain", null);

export const encryptedBackup: Scenario = backupScenario(
  "encrypted",
  "7f3a9c51e08b46d2a5c7193e6b0d84f2c19e5a7038d6b4f1902ce7a5d3816b4c\n",
);

/** @param key The content of the key file, or null for no encryption. */
function backupScenario(kind: string, key: string | null): Scenario {
  const location = key === null
    ? "{data}/backups"
    : "{data}/backups --key-file {data}/backup.key";
  return {
    name: `${kind}_backup`,
    title: `${kind} backups are restored, continued and pruned`,

    async write(run) {
      if (key !== null) {
        await Deno.writeTextFile(`${run.folder}/backup.key`, key);
      }
      const kq = await start(run, "source");
      await kq.ok("topic create orders --partitions 2 -c retention.ms=-1");
      await kq.ok("produce orders -p 0 -z zstd", "a\nb\n");
      await kq.ok("produce orders -p 1 --transactional-id writer", "c\n");
      await kq.ok("consume orders:0 --group billing -s earliest -n 1");
      await kq.ok("user create alice --password-file -", "alice-secret");
      await kq.ok("acl add alice read --topic orders");
      await kq.ok("quota set --user alice produce=10MB/s");
      await kq.ok(`backup create --to ${location}`);
      await kq.ok("produce orders -p 0", "d\n");
      await kq.ok(`backup create --to ${location}`);
      await kq.ok("produce orders -p 0", "e\n");
    },

    async verify(run) {
      const offline = run.offlineCli();
      const backupIds = async (): Promise<string[]> =>
        JSON.parse(await offline.ok(`backup list --from ${location} -o json`))
          .map(({ id }: { id: string }) => id);
      const read = (flags = "") =>
        committedRecords(offline, `orders --backup ${location}${flags}`);
      await offline.fields(`backup list --from ${location}`);
      await offline.fields(`backup verify --from ${location} --all`);
      const oldIds = await backupIds();
      equal(oldIds.length, 2);
      deepStrictEqual(await read(` --backup-id ${oldIds[0]}`), FIRST);

      const target = await start(run, "target");
      await target.fields(`backup restore --from ${location}`);
      deepStrictEqual(await committedRecords(target, "orders"), SECOND);
      equal(await target.ok("consume orders:0 --group billing -n 1"), "b\n");
      await target.values("config get topic orders");
      await target.values("user list");
      await target.values("acl list");
      await target.values("quota list");
      await target.ok("produce orders -p 0", "e\n");
      deepStrictEqual(await committedRecords(target, "orders"), THIRD);

      const source = await start(run, "source");
      // To a claimed location, the unpacked broker is a clone.
      const claim = existsSync(`${run.folder}/backups/claims`)
        ? " --new-cluster"
        : "";
      await source.fields(`backup create --to ${location}${claim}`);
      deepStrictEqual((await backupIds()).slice(0, -1), oldIds);
      deepStrictEqual(await read(` --backup-id ${oldIds[1]}`), SECOND);
      await offline.fields(
        `backup prune --from ${location} --keep-last 1 --yes`,
      );
      equal((await backupIds()).length, 1);
      await offline.ok(`backup verify --from ${location} --all`);
      await target.ok(`backup restore --from ${location} --prefix new-`);
      deepStrictEqual(await committedRecords(target, "new-orders"), THIRD);
    },
  };
}

async function start(run: ScenarioRun, name: string) {
  const broker = await run.own(
    startBroker(`${run.folder}/${name}`, ACCESS_SETTINGS),
  );
  return run.cli("-b", broker.address);
}
