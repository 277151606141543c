// Two users, a second click and pasted text, on one broker.

import { equal, match, ok } from "node:assert/strict";
import type { Locator } from "playwright-core";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { startApplication } from "../../../core/testing/scenarios/lag/application.ts";
import { LoneBroker } from "../outages.ts";
import { REDRIVE_STEPS } from "./redrives.ts";
import {
  AVRO,
  button,
  kqWith,
  OUTDATED,
  recordCount,
  type Scene,
  type Stage,
} from "./scene.ts";

interface LoneScene extends Scene {
  readonly broker: LoneBroker;
}

const LIVE = "Make its members join again";

export async function agedSkip({ tab, other, kq }: Scene): Promise<void> {
  await kq("topic create orders");
  await kq("produce orders", "order\n".repeat(1501));
  await kq("offset seek billing orders:0 5 --execute");
  for (const each of [tab, other]) {
    await each.go("groups?name=billing");
    await each.field("Move").selectOption("skip");
    await each.field(LIVE).check();
    await each.submit("Preview", { Partition: "0" });
    await each.sees("Reset offsets", "orders056skips 1 record");
  }
  await other.submit("Reset 1 offset");
  await other.sees("Reset offsets", /To undo(?! the)/);
  await kq("offset seek billing orders:0 1500 --execute");
  await button(tab, "Reset 1 offset").dblclick({ delay: 300 });
  await tab.sees("Reset offsets", OUTDATED, "orders015001501skips 1 record");
  await tab.picture("outdated");
  await other.field("Move").selectOption("to-latest");
  await other.sees(
    "Reset offsets",
    /Earlier changekq offset reset billing .*--to-offset 6/,
  );
  await other.submit("Undo the earlier change");
  await other.sees("Reset offsets", OUTDATED, "reads 1,495 offsets again");
  equal(await kq("offset export billing"), "orders,0,1500\n");
  await other.submit("Undo anyway");
  await other.sees("Reset offsets", "undone");
  equal(await kq("offset export billing"), "orders,0,5\n");
}

async function undoWithMembers(
  { tab, kq, broker }: LoneScene,
): Promise<void> {
  await kq("topic create visits");
  await kq("produce visits", "visit\n".repeat(3));
  await kq("offset seek stats visits:0 1 --execute");
  await tab.go("groups?name=stats");
  await tab.submit("Preview");
  await tab.submit("Reset 1 offset");
  await tab.sees("Reset offsets", /To undo(?! the)/);
  // It joins, and commits nothing.
  const stop = startApplication(denoHost(), "uncommitted", {
    "bootstrap.servers": broker.address,
    "group.id": "stats",
  }, { topic: "visits" });
  try {
    await tab.sees("Offsets and members", "Members1");
    await tab.submit("Undo");
    await tab.sees("Reset offsets", `stop its members, or use “${LIVE}”`);
    await tab.page.getByRole("group", { name: "Undo" }).getByLabel(LIVE)
      .check();
    await tab.submit("Undo");
    await tab.sees("Reset offsets", "undone");
    equal(await kq("offset export stats"), "visits,0,1\n");
  } finally {
    await stop();
  }
}

export async function agedSetting({ tab, other, kq }: Scene): Promise<void> {
  const retention = () => kq("config get topic prices retention.ms");
  await kq("topic create prices");
  for (const [each, days] of [[tab, "3d"], [other, "30d"]] as const) {
    await each.go("topics?name=prices&tab=Settings");
    await each.submit("Preview the change", {
      Setting: " retention.ms ",
      "New value": days,
    });
    await button(each, "Save").waitFor();
  }
  await tab.submit("Save");
  await tab.sees("Configure", "Saved.");
  await other.submit("Save");
  await other.sees("Configure", OUTDATED, "(3 days)2592000000 (30 days)");
  await other.submit("Save");
  await other.sees("Configure", "Saved.");
  await tab.submit("Undo");
  await tab.sees("Configure", OUTDATED, "(30 days)604800000", "Undo anyway");
  match(await retention(), /2592000000/);
  await other.submit("Undo");
  await other.sees("Configure", "undone");
  match(await retention(), /259200000\b/);
}

async function produceOnce({ tab, kq }: Scene): Promise<void> {
  await kq("topic create mails");
  await tab.go("topics?name=mails&tab=Produce");
  await tab.field("Key").fill(" k ");
  await tab.field("Value").fill("v ");
  await tab.field("Headers").fill("a = b \n");
  await button(tab, "Produce").dblclick({ delay: 200 });
  await tab.sees("Produce a record", "1 record sent");
  ok(await button(tab, "Produce").isDisabled());
  equal(
    await kq("consume mails --until-end -f [%k|%v|%h{%k=%v}]"),
    "[ k |v |a=b]",
  );

  await kq("schema register mails-value - --type AVRO", AVRO);
  await tab.submit("Produce", { Value: '{"total":7}' });
  await tab.sees("Produce a record", "the topic's schemas have changed");
  equal(await recordCount(kq, "mails"), 1);
  await tab.submit("Produce");
  await tab.sees("Produce a record", "--encode value", "1 record sent");
  equal(await tab.page.getByText("Nothing was sent").count(), 0);
  match(await kq("consume mails --last 1 -f %v{hex}"), /^00\w{8}0e$/);
}

async function refreshReadsSchemas({ tab, kq }: Scene): Promise<void> {
  await kq("topic create receipts");
  await tab.go("messages?topic=receipts");
  await tab.sees("Records", "No record was found.");
  await kq("schema register receipts-value - --type AVRO", AVRO);
  await kq("produce receipts --encode value", '{"total":7}\n');
  await tab.submit("Refresh");
  await tab.sees("Records", '{"total":7}');
}

async function isAbove(upper: Locator, lower: Locator): Promise<boolean> {
  return (await upper.boundingBox())!.y < (await lower.boundingBox())!.y;
}

async function costFirst({ tab, kq }: Scene): Promise<void> {
  await kq("topic create clicks -p 6");
  const nowMs = Date.now();
  await kq(
    "produce clicks -i ndjson",
    Array.from({ length: 120 }, (_, index) =>
      JSON.stringify({
        partition: index % 6,
        timestamp: index < 60 ? nowMs - 7_200_000 : nowMs,
        value: "click",
      })).join("\n"),
  );
  await kq("offset seek audit clicks 4 --execute");
  await tab.go("topics?name=clicks&tab=Purge+or+delete");
  const before = new Date(nowMs - 3_600_000).toLocaleString("sv", {
    timeZone: "Asia/Tokyo",
  });
  await tab.submit("Preview the purge", { Before: before });
  const card = tab.card("Purge records");
  await tab.sees(
    "Purge records",
    "Records to delete60Of those, unread36",
    `records before ${before} will be deleted`,
  );
  const confirm = button(tab, "Delete these records for good");
  ok(await isAbove(card.getByText("audit has not read 36"), confirm));
  equal(await card.locator("details").count(), 0);
  await tab.picture("purge");
  await confirm.click();
  await tab.sees("Purge records", "Purged.");
  equal(await recordCount(kq, "clicks"), 60);
}

async function purgeCompacted({ tab, kq }: Scene): Promise<void> {
  const label = "Also if the topic is compacted";
  await kq("topic create stock -c cleanup.policy=compact");
  await kq("produce stock --key k", "1\n");
  await tab.go("topics?name=stock&tab=Purge+or+delete");
  await tab.field("Records to delete").selectOption("all");
  await tab.submit("Preview the purge");
  await tab.sees("Purge records", `needs “${label}”`);
  await tab.field(label).check();
  await tab.submit("Preview the purge");
  await tab.sees("Purge records", "deletes the current values of its keys");
  await tab.submit("Delete these records for good");
  await tab.sees("Purge records", "Purged.");
  equal(await recordCount(kq, "stock"), 0);
}

async function deleteAndUndelete({ tab, kq }: Scene): Promise<void> {
  await kq("schema register any-value - --type AVRO", AVRO);
  await tab.go("topics?name=_schemas&tab=Purge+or+delete");
  await tab.submit("Preview the deletion", {
    "Type the topic's name": "_schemas ",
  });
  await tab.sees("Delete the topic", "_schemas is the schema registry");

  await kq("topic create drafts");
  await tab.go("topics?name=drafts&tab=Purge+or+delete");
  await tab.submit("Preview the deletion", {
    "Type the topic's name": "drafts",
  });
  await tab.submit("Delete the topic");
  await tab.sees("Delete the topic", "It is in the trash");
  await kq("topic create drafts");
  const [{ expires }] = JSON.parse(await kq("topic list --deleted -o json"));
  await tab.go("topics");
  await tab.sees(
    "Deleted topics",
    new Date(expires).toLocaleString("sv", { timeZone: "Asia/Tokyo" }),
  );
  await tab.submit("Undelete drafts");
  await tab.sees("Undelete", "use “Restore as” to restore");
  await tab.submit("Undelete drafts", { "Restore as": "drafts-old" });
  await tab.sees("All topics", "drafts-old");
}

async function pastedNames({ tab, kq }: Scene): Promise<void> {
  await tab.go("schemas");
  await tab.submit("Register", {
    Subject: "tax-rates-value\u00a0",
    Schema: AVRO,
  });
  await tab.sees("Subjects", "tax-rates-value");
  match(await kq("schema list -o name"), /^tax-rates-value$/m);
  const name = tab.page.getByRole("link", { name: "tax-rates-value" });
  ok((await name.boundingBox())!.height < 30, "A short name has one line");
  await tab.go("access");
  await tab.submit("Create user", { "User name": "User:eve\u200b " });
  await tab.sees("Change a user", "Set a password for eve.");
  await tab.submit("I have saved it");
  equal(await kq("user list -o name"), "eve\n");
}

async function readOnly({ other, kq, broker }: LoneScene): Promise<void> {
  await kq("topic create reports");
  await kq("offset seek readers reports:0 0 --execute");
  const running = broker.startConsole();
  try {
    await other.page.goto((await running.until(/\S+#token=\w{64}/))[0]);
    await other.page.getByText("read-only").waitFor();
    await other.go("groups?name=readers");
    await other.submit("Preview");
    await other.sees(
      "Reset offsets",
      "start kq console with --write",
      /To applykq offset reset readers .*--execute --expect /,
    );
  } finally {
    await running.stop();
    await other.page.goto(broker.url);
  }
}

async function liveGaps({ tab, kq, broker }: LoneScene): Promise<void> {
  const seesNew = (value: string) =>
    tab.repeatsUntil("Records", value, () => kq("produce ticks", `${value}\n`));
  await kq("topic create ticks");
  await tab.go("messages?topic=ticks&from=live");
  await seesNew("first");
  await tab.page.getByRole("cell", { name: "first" }).last().click();
  await tab.field("To topic").fill("cop");
  await kq("produce ticks", "more\n".repeat(1100));
  await seesNew("second");
  await tab.page.keyboard.type("ies");
  equal(await tab.field("To topic").inputValue(), "copies");
  for (const value of ["third", "fourth"]) {
    await broker.stop();
    await tab.sees("Records", /written after \d.* may be missing/);
    await broker.start();
    await tab.sees("Records", "live, keeps");
    await seesNew(value);
  }
  await tab.sees("Records", "live, keeps");
  const notes = await tab.card("Records").getByRole("status").innerText();
  equal(notes.match(/between \d.* and \d.* may be missing/g)?.length, 2, notes);
  ok(!/after|refused|not responding/.test(notes), notes);
}

async function phone({ tab }: Scene): Promise<void> {
  await tab.page.setViewportSize({ width: 360, height: 740 });
  for (const place of ["access", "topics?name=ticks&tab=Purge+or+delete"]) {
    await tab.go(place);
    const current = tab.page.locator("[aria-current=page]").last();
    const { x, width } = (await current.boundingBox())!;
    ok(x >= 0 && x + width <= 360, `The tab of ${place} is whole`);
  }
  await tab.picture("phone");
}

export async function changes(
  { executable, folder, ending, tab, other, steps }: Stage,
): Promise<void> {
  const broker = new LoneBroker(executable, folder);
  ending.defer(() => broker.stop());
  await broker.start();
  for (const each of [tab, other]) await each.page.goto(broker.url);
  const kq = kqWith("-b", broker.address);
  await steps<LoneScene>({ tab, other, kq, broker }, [
    agedSkip,
    undoWithMembers,
    agedSetting,
    ...REDRIVE_STEPS,
    produceOnce,
    refreshReadsSchemas,
    costFirst,
    purgeCompacted,
    deleteAndUndelete,
    pastedNames,
    readOnly,
    liveGaps,
    phone,
  ]);
}
