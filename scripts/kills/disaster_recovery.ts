// The procedures of docs/operate/disaster-recovery.md, one after another on one cluster of each layout.
// The table of remedies runs each procedure alone, on a new cluster.

import { match, rejects, strictEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import { pause } from "../../core/testing/wait_until.ts";
import { CombinedLayout } from "./recovery/combined_layout.ts";
import { EnsembleLayout } from "./recovery/ensemble_layout.ts";
import { type Layout, RECORDS, RecoverySite, THREE } from "./recovery/site.ts";

const LAYOUTS: Readonly<Record<string, new (site: RecoverySite) => Layout>> = {
  combined: CombinedLayout,
  ensemble: EnsembleLayout,
};

async function grow(site: RecoverySite, layout: Layout): Promise<void> {
  await layout.startFirst();
  await site.kq("wait cluster --for 120s");
  await site.createTopic("orders", 1);
  await site.kq("topic create _schemas");
  strictEqual(await site.kq("consume orders --group g --until-end"), RECORDS);
  await site.kq("user create alice --password-file -", "a password\n");
  await layout.grow();
  await site.kq("wait cluster --brokers 3 --for 120s");
  await site.kq("topic alter orders --replication-factor 3");
  await site.verify("grow from one broker to three");
  match(
    await site.kq("topic list _schemas -o json"),
    /"replicationFactor": ?3/,
  );
}

async function recoverMetadata(
  site: RecoverySite,
  layout: Layout,
): Promise<void> {
  const backup = `${site.root}/backup`;
  await site.run(`coordinator backup ${layout.metadataDirectory} ${backup}`);
  await site.createTopic("young", 3);
  site.topics.push("young");
  // The brokers' copies of the metadata may lack the last half second.
  await pause(2000);
  await layout.replaceMetadata((directory) =>
    site.run(`coordinator restore ${backup} ${directory} --replace`)
  );
  await site.verify("restore the coordinator");

  await layout.replaceMetadata((directory) =>
    Deno.removeSync(directory, { recursive: true })
  );
  if (layout.needsRecoverCommand) {
    match(await site.run(`cluster recover ${site.file(1)} --dry-run`), /young/);
    await site.run(`cluster recover ${site.file(1)} --yes`);
  }
  await site.verify("rebuild the metadata");
}

async function replaceDisk(site: RecoverySite, layout: Layout): Promise<void> {
  await site.stopNodes([2]);
  Deno.removeSync(site.data(2), { recursive: true });
  layout.start(2);
  await site.verify("replace a disk");
}

/** A topic is removed from the coordinator by hand, so there is no tombstone. */
async function recoverStrayLogs(
  site: RecoverySite,
  layout: Layout,
): Promise<void> {
  await site.createTopic("lost", 1);
  const holder = THREE.find((id) => existsSync(`${site.data(id)}/lost-0`))!;
  await layout.deleteZnodes(
    ["/partitions/0/state", "/partitions/0", "/partitions", ""].map((below) =>
      `/brokers/topics/lost${below}`
    ),
  );
  await site.untilServing();
  await rejects(site.kq("cluster health"), /has set aside \d+ log/);
  await site.run(`cluster recover ${site.file(holder)} --yes`);
  await site.kq("wait topic lost --for 180s");
  site.topics.push("lost");
  await site.verify("logs that are set aside");
  await site.kq(`topic delete ${site.topics.pop()} --purge --yes`);
}

const names = Deno.args.length > 0 ? Deno.args : Object.keys(LAYOUTS);
if (!names.every((name) => Object.hasOwn(LAYOUTS, name))) {
  console.error("usage: scripts/checks/disaster-recovery [combined|ensemble]");
  Deno.exit(2);
}
for (const name of names) {
  const site = new RecoverySite(name);
  const layout = new LAYOUTS[name](site);
  try {
    for (
      const procedure of [
        grow,
        recoverMetadata,
        replaceDisk,
        recoverStrayLogs,
      ]
    ) {
      await procedure(site, layout);
    }
    await layout.runOwnProcedures();
  } catch (error) {
    console.error(`The logs and data are in ${site.root}`);
    throw error;
  } finally {
    await site.killAll();
  }
  Deno.removeSync(site.root, { recursive: true });
}
