// The steps that send records again.

import { deepEqual, equal } from "node:assert/strict";
import {
  AVRO,
  button,
  type Kq,
  OUTDATED,
  recordCount,
  type Scene,
} from "./scene.ts";

const PREVIEW = "Preview a redrive of dlq.jobs";

/** Writes jobs from this offset on, and a dead letter for each. */
async function fail(kq: Kq, first: number, count: number): Promise<void> {
  await kq("produce jobs", "job\n".repeat(count));
  const letters = Array.from({ length: count }, (_, index) => ({
    value: "job",
    headers: Object.entries({
      topic: "jobs",
      partition: 0,
      offset: first + index,
      group: "workers",
    }).map(([name, value]) => ({
      key: `__dlq.errors.${name}`,
      value: `${value}`,
    })),
  }));
  await kq(
    "produce dlq.jobs -i ndjson",
    letters.map((each) => JSON.stringify(each)).join("\n"),
  );
}

async function redriveWhatWasPreviewed({ tab, kq }: Scene): Promise<void> {
  await kq("topic create jobs");
  await kq(
    "topic create dlq.jobs -c errors.deadletterqueue.group.enable=true",
  );
  await kq("offset reset workers --share --topic jobs --to-earliest --execute");
  await kq(
    "config set group workers errors.deadletterqueue.topic.name=dlq.jobs",
  );
  await fail(kq, 0, 5);
  await tab.go("groups?name=workers");
  await tab.sees("Offsets and members", "no members, and a lag of 5 offsets");
  await tab.submit(PREVIEW);
  await tab.sees("Dead letters", "Records to send5");
  await fail(kq, 5, 7);
  await tab.submit("Redrive 5 records");
  await tab.sees("Dead letters", "Sent 5 records.");
  equal(await recordCount(kq, "jobs"), 12 + 5);

  await tab.go("overview");
  await tab.sees("Highest lag", "workers");
  equal(await tab.page.getByText("kq-redrive").count(), 0);
  await tab.go("groups?name=kq-redrive");
  await tab.sees("Offsets and members", "dlq.jobs");
  equal(await tab.page.getByText("start its consumers").count(), 0);
}

async function twoRedrives({ tab, other, kq }: Scene): Promise<void> {
  await fail(kq, 17, 1493);
  const tabs = [tab, other];
  for (const each of tabs) {
    await each.go("groups?name=workers");
    await each.submit(PREVIEW);
    await button(each, "Redrive 1,500 records").waitFor();
  }
  await Promise.all(tabs.map((each) => each.submit("Redrive 1,500 records")));
  const results = await Promise.all(tabs.map(async (each) => {
    await each.sees("Dead letters", /Sent 1,500|no dead letters to send back/);
    return (await each.card("Dead letters").innerText()).includes(OUTDATED);
  }));
  deepEqual(results.sort(), [false, true]);
  equal(await recordCount(kq, "jobs"), 17 + 1493 + 1500);
}

async function sendAgainOnce({ tab, other, kq }: Scene): Promise<void> {
  const before = await recordCount(kq, "jobs");
  for (const each of [tab, other]) {
    await each.go("overview");
    await each.go("groups?name=workers");
    await each.field("To topic").fill("jobs-again");
    await each.field("Also those already sent").check();
    await kq("topic create jobs-again --if-not-exists");
    await each.submit(PREVIEW);
    await button(each, "Redrive 1,505 records").waitFor();
  }
  await tab.submit("Redrive 1,505 records");
  await tab.sees("Dead letters", "Sent 1,505 records.");
  await other.submit("Redrive 1,505 records");
  await other.sees("Dead letters", OUTDATED);
  deepEqual([
    await recordCount(kq, "jobs"),
    await recordCount(kq, "jobs-again"),
  ], [before, 1505]);
  await other.field("Also those already sent").uncheck();
  await other.submit(PREVIEW, { "Progress group": "own" });
  await other.sees("Dead letters", "own has recorded no earlier run");
  await tab.go("overview");
}

async function redriveHasNoDeadEnd({ tab, kq }: Scene): Promise<void> {
  await fail(kq, 3010, 1);
  await kq("topic purge jobs --all --yes");
  await tab.go("groups?name=workers");
  await tab.submit(PREVIEW);
  await tab.sees(
    "Dead letters",
    "Cannot be sent1",
    "pass --source jobs or “To topic”",
    /With --sourcekq queue redrive dlq.jobs .*--source TOPIC -b /,
  );
  await tab.submit(PREVIEW, { "To topic": "jobs" });
  await tab.submit("Redrive 1 record");
  await tab.sees("Dead letters", "Sent 1 record.");
}

async function resend({ tab, kq }: Scene): Promise<void> {
  const card = "Resend this record";
  await kq("topic create notes copies bills");
  await kq("produce notes", "note\n");
  await tab.go("messages?topic=notes");
  await tab.page.getByRole("cell", { name: "note", exact: true }).click();
  await tab.submit("Resend", { "To topic": "copeis" });
  await tab.sees(card, "topic copeis does not exist", "Resend anyway");
  await tab.field("To topic").fill("copies ");
  await button(tab, "Resend").dblclick({ delay: 100 });
  await tab.sees(card, "sent 1 record to copies", "Sent to copies:0:0.");
  await kq("schema register bills-value - --type AVRO", AVRO);
  await tab.submit("Resend", { "To topic": "bills" });
  await tab.sees(card, "have the schema bills-value");
  deepEqual(
    [await recordCount(kq, "copies"), await recordCount(kq, "bills")],
    [1, 0],
  );
  equal((await kq("topic list -o name")).includes("copeis"), false);
}

/** In this order. */
export const REDRIVE_STEPS = [
  redriveWhatWasPreviewed,
  twoRedrives,
  sendAgainOnce,
  redriveHasNoDeadEnd,
  resend,
];
