// The rarer controls work, and what the page says of a change or a search is true.

import { deepEqual, equal, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import type { Locator } from "playwright-core";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { createGroupConsumer } from "../../../core/client/group_consumer.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { startApplication } from "../../../core/testing/scenarios/lag/application.ts";
import { LoneBroker } from "../outages.ts";
import { ndjson, numbersIn, range } from "../records.ts";
import {
  AVRO,
  button,
  kqWith,
  OUTDATED,
  recordCount,
  type Scene,
  type Stage,
} from "./scene.ts";
import { SESSION_STEPS } from "./sessions.ts";

interface LoneScene extends Scene {
  readonly broker: LoneBroker;
  readonly folder: string;
}

async function busyGroup({ tab, kq, broker }: LoneScene): Promise<void> {
  const card = "Reset offsets";
  await kq("topic create stream");
  await kq("produce stream", "x\n");
  const consumer = createGroupConsumer(denoHost(), {
    "bootstrap.servers": broker.address,
    "group.id": "busy",
    "auto.offset.reset": "earliest",
    "auto.commit.interval.ms": "100",
    "heartbeat.interval.ms": "200",
  });
  consumer.subscribe(["stream"]);
  let isRunning = true, firstRecordCount = 0;
  const consuming = (async () => {
    while (isRunning) {
      for (const { records } of await consumer.poll(100)) {
        if (records[0]?.offset === 0) firstRecordCount++;
      }
    }
  })();
  const commitsMore = async (): Promise<void> => {
    await kq("produce stream", "x\n");
    await kq("wait group busy --lag 0 --for 60s");
  };
  try {
    await commitsMore();
    await tab.go("groups?name=busy");
    await tab.field("Make its members join again").check();
    await tab.submit("Preview");
    await button(tab, "Reset 1 offset").waitFor();
    await commitsMore();
    await tab.submit("Reset 1 offset");
    await tab.sees(card, OUTDATED);
    await button(tab, "Reset, wherever the group is").waitFor();
    await commitsMore();
    await tab.submit("Reset, wherever the group is");
    await tab.sees(card, "done", /To undo(?! the)/);
    await commitsMore();
    equal(firstRecordCount, 2);
    await tab.submit("Undo");
    await tab.submit("Undo, wherever the group is");
    await tab.sees(card, "undone");
  } finally {
    isRunning = false;
    await consuming;
    await consumer.close();
  }
}

async function stuckConsumer({ tab, kq, broker }: LoneScene): Promise<void> {
  await kq("topic create poison");
  await kq("produce poison", "x\n".repeat(9));
  const stop = startApplication(denoHost(), "poison", {
    "bootstrap.servers": broker.address,
  });
  try {
    await tab.go("groups?name=poison");
    await tab.sees("Offsets and members", "skip it with “past one record”");
  } finally {
    await stop();
  }
}

async function lostCoordinator(
  { other, kq, broker }: LoneScene,
): Promise<void> {
  await kq("topic create ledger");
  await kq("produce ledger", "x\n".repeat(3));
  await kq("offset seek books ledger:0 1 --execute");
  const running = broker.startConsole("--write");
  try {
    await other.page.goto((await running.until(/\S+#token=\w{64}/))[0]);
    await other.page.getByText("kq console").waitFor();
    await other.go("groups?name=books");
    await other.field("Move").selectOption("to-offset");
    await other.submit("Preview", { Offset: "20260501" });
    await other.sees("Reset offsets", "--to-offset 20260501 ");
    await other.submit("Reset 1 offset");
    await other.sees("Reset offsets", /To undo(?! the)/);
    await broker.stop();
    await other.card("Offsets and members").getByRole("alert").waitFor()
      .finally(() => broker.start());
    await other.sees("Offsets and members", "Lag in offsets0");
    await other.submit("Undo");
    await other.sees("Reset offsets", "undone");
    equal(await kq("offset export books"), "ledger,0,1\n");
  } finally {
    await running.stop();
    await other.page.goto("about:blank");
  }
}

async function produceForm({ tab, kq }: Scene): Promise<void> {
  const card = "Produce a record";
  await kq("topic create mails");
  await tab.go("topics?name=mails&tab=Produce");
  await tab.submit("Produce", {
    Value: "v",
    Headers: "content-type: application/json\nurl=a: b",
  });
  await tab.submit("Repeat");
  await kq("consume mails -n 2 --from-beginning");
  equal(
    await kq("consume mails --until-end -f %h{[%k|%v]}"),
    "[content-type|application/json][url|a: b]".repeat(2),
  );
  await kq("topic delete mails --yes");
  await tab.submit("Produce", { Value: "late" });
  await tab.sees(card, "the topic mails does not exist");
  await kq("topic undelete mails");

  await kq("topic create users -p 3 -c cleanup.policy=compact");
  await kq(
    "produce users -i ndjson",
    ndjson(
      range(0, 12).map((id) => ({ key: `k${id}`, value: "v", partition: 2 })),
    ),
  );
  await tab.go("topics?name=users&tab=Produce");
  await tab.field("Tombstone").check();
  await tab.submit("Produce", { Key: "k1" });
  await tab.sees(card, "1 record sent: users:2");
  await tab.submit("Produce", { Key: "k2", Headers: "by=ops" });
  await tab.sees(card, "“Even if it may miss its key”");
  await tab.field("Even if it may miss its key").check();
  await tab.submit("Produce");
  await tab.sees(card, "Acknowledged.");
  equal(await recordCount(kq, "users"), 14);
}

async function exportAfterErasure(
  { tab, other, kq, broker }: LoneScene,
): Promise<void> {
  await kq("topic create people");
  await kq(
    "produce people -i ndjson",
    ndjson(
      range(0, 6).map((id) => ({
        key: id % 2 ? "ann" : "bob",
        value: `request-${id}`,
      })),
    ),
  );
  await tab.go("messages?topic=people&text=ann");
  await other.page.goto(`${broker.url}#/messages?topic=people`);
  await tab.sees("Records", "Found 3 in 6");
  await other.sees("Records", "Found 6 in 6");
  await kq("topic erase people --key ann --yes");
  await kq("produce people", "request-9\n");
  equal(await tab.download("Export as ndjson"), "");
  deepEqual(numbersIn(await other.download("Export as ndjson")), [0, 2, 4]);
  await other.page.goto("about:blank");
}

async function counts({ tab, kq }: Scene): Promise<void> {
  await kq("topic create small large");
  await kq(
    "produce small --transactional-id t --commit-every 1",
    "x\n".repeat(5),
  );
  await kq("produce large", `${"x".repeat(500_000)}\n`.repeat(90));
  for (
    const [name, tile, text] of [
      ["small", "Records to delete5", "(5 records;"],
      ["large", "Offsets to delete90", "(90 offsets;"],
    ]
  ) {
    await tab.go(`topics?name=${name}&tab=Purge+or+delete`);
    await tab.field("Records to delete").selectOption("all");
    await tab.submit("Preview the purge");
    await tab.sees("Purge records", tile, text);
  }

  await kq("topic create aging");
  const ages = [7_200_000, 7_200_000, 0];
  await kq(
    "produce aging -i ndjson",
    ndjson(
      ages.map((ageMs) => ({ timestamp: Date.now() - ageMs, value: "x" })),
    ),
  );
  await tab.go("topics?name=aging&tab=Settings");
  await tab.submit("Preview the change", {
    Setting: "retention.ms",
    "New value": "1h",
  });
  await tab.sees(
    "Configure",
    "Records to delete nowabout 0Records to delete laterabout 2",
  );
  await tab.submit("Preview the increase", { "Increase partitions to": "2" });
  await tab.submit("Add the partitions");
  await tab.sees("Add partitions", "Added.");
  await tab.follow("Purge or delete");
  await tab.submit("Preview the purge", { Before: "-5m" });
  await tab.submit("Delete these records for good");
  await tab.sees(
    "Purge records",
    "Purged.",
    "the offsets that its preview has found",
  );
  equal(await tab.page.getByText(/records before \d/).count(), 0);
  equal(await recordCount(kq, "aging"), 1);
}

async function schemaForm({ tab, kq }: Scene): Promise<void> {
  const proto = (fields: string): string =>
    `syntax = "proto3"; message M { ${fields} }`;
  for (const fields of ["string a = 1;", "string a = 1; string b = 2;"]) {
    await kq("schema register m-value - --type PROTOBUF", proto(fields));
  }
  await tab.go("schemas?name=m-value");
  await tab.sees("Versions", "PROTOBUF");
  equal(await tab.field("Format").inputValue(), "PROTOBUF");
  await tab.submit("Register", { Schema: proto("string a = 1;") });
  await tab.sees(
    "Register a schema",
    "Already registered with id 1",
    "as version 1",
  );
}

async function pages({ tab, kq }: Scene): Promise<void> {
  await tab.go("messages?topic=people");
  await tab.settled();
  await kq("topic create requests");
  await tab.page.locator("datalist option[value=requests]").waitFor({
    state: "attached",
  });
  await kq(
    "produce requests",
    range(0, 1200).map((id) => `request-${id}\n`).join(""),
  );
  await tab.go("messages?topic=requests&last=1200");
  await tab.submit("Show more");
  await tab.page.getByRole("cell", { name: "request-0", exact: true })
    .waitFor();
  await tab.go("messages?topic=requests&from=beginning&limit=600");
  await tab.follow("Newer records");
  await tab.sees("Records", "This is the last page");
  equal(await tab.page.getByText("there may be more").count(), 0);
  await tab.follow("First page");
  await tab.page.getByRole("cell", { name: "request-0", exact: true }).click();
  await tab.submit("Resend", { "To topic": "fresh" });
  await tab.submit("Resend anyway");
  await tab.sees("Resend this record", "Sent to fresh:0:0");
  await tab.go("messages?topic=requests&from=time&since=2999-01-01T00:00:00Z");
  await tab.sees("Records", "2999-01-01 09:00:00 is in the future: it is now");
}

async function cancelledExport({ tab, broker }: LoneScene): Promise<void> {
  await tab.go("messages?topic=requests");
  await tab.sees("Records", "Found 20");
  await broker.whileFrozen(async () => {
    await tab.submit("Export as ndjson");
    await tab.submit("Cancel the export");
    await tab.sees("Records", "Nothing was exported.");
  });
}

async function unreadableRecords({ tab, kq }: Scene): Promise<void> {
  await kq("topic create bills");
  await kq("schema register bills-value - --type AVRO", AVRO);
  await kq("produce bills --encode value", '{"total":7}\n{"total":8}\n');
  await tab.go("messages?topic=bills&decode=no");
  await tab.follow("Decode these records");
  await tab.sees("Records", '{"total":8}');
  await tab.submit("Search", { Condition: "value.totla == 7" });
  await tab.sees("Records", "no searched record has the field value.totla");
  await kq("produce bills --encode none", "\0\0\0\x01\x63a\n");
  await kq("produce bills --encode value", '{"total":7}\n');
  await tab.submit("Search", { Condition: "value.total == 7" });
  await tab.sees("Records", "could not search 1 record", "Found 2 in 4");
  equal(await tab.page.getByRole("cell", { name: '{"total":7}' }).count(), 2);
}

async function tieredRecords({ tab, kq, folder }: LoneScene): Promise<void> {
  await kq(
    "topic create archive -c remote.storage.enable=true -c local.retention.ms=1 -c segment.bytes=1048576",
  );
  await kq(
    "produce archive",
    range(0, 6).map((id) => `request-${id} ${"x".repeat(600_000)}\n`).join(""),
  );
  const first = `${folder}/data/archive-0/${"0".repeat(20)}.log`;
  for (let left = 600; existsSync(first); left--) {
    ok(left > 0, "The first segment leaves the local disk");
    await setTimeout(100);
  }
  await tab.go("messages?topic=archive&text=request-0");
  await tab.sees("Records", "Found 1 in 6");
  deepEqual(numbersIn(await tab.download("Export as ndjson")), [0]);
  await tab.go("topics?name=archive&tab=Purge+or+delete");
  await tab.field("Records to delete").selectOption("offset");
  await tab.submit("Preview the purge", { "First offset to keep": "2" });
  await tab.sees("Purge records", /(Records|Offsets) to delete2/);
  await tab.submit("Delete these records for good");
  await tab.sees("Purge records", "Purged.");
  equal(await recordCount(kq, "archive"), 4);
}

async function keyboardAlone({ tab, kq }: Scene): Promise<void> {
  const { keyboard } = tab.page;
  const use = async (target: Locator, text = ""): Promise<void> => {
    await target.waitFor();
    for (
      let left = 200;
      !await target.evaluate((each) => each.matches(":focus"));
      left--
    ) {
      ok(left > 0, `Tab reaches ${target}`);
      await keyboard.press("Tab");
    }
    await keyboard.type(text);
    await keyboard.press("Enter");
  };
  const link = (name: string): Locator =>
    tab.page.getByRole("link", { name, exact: true }).first();
  await kq("topic create keys");
  await kq("produce keys", "first\nsecond\n");
  await kq("offset seek typists keys:0 2 --execute");
  await use(link("Messages"));
  await use(tab.field("Topic"), "keys");
  await use(tab.page.getByRole("row").filter({ hasText: "second" }));
  await use(tab.field("To topic"), "keys");
  await tab.sees("Resend this record", "Sent to keys:0:2");
  await use(link("Groups"));
  await use(link("typists"));
  await use(button(tab, "Preview"));
  await use(button(tab, "Reset 1 offset"));
  await tab.sees("Reset offsets", /To undo(?! the)/);
  equal(await kq("offset export typists"), "keys,0,0\n");
  await use(button(tab, "Undo"));
  await tab.sees("Reset offsets", "undone");
}

export async function controls(
  { executable, folder, ending, tab, other, steps }: Stage,
): Promise<void> {
  const saslPort = freePorts();
  const broker = new LoneBroker(executable, `${folder}/data`, (address) => [
    `listeners=PLAINTEXT://${address},SASL_PLAINTEXT://127.0.0.1:${saslPort}`,
    "sasl.enabled.mechanisms=SCRAM-SHA-512",
    "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
    "super.users=User:ANONYMOUS",
    `remote.log.storage.url=${folder}/remote`,
    "remote.log.manager.task.interval.ms=500",
    "log.initial.task.delay.ms=0",
    "log.retention.check.interval.ms=1000",
  ]);
  ending.defer(() => broker.stop());
  await broker.start();
  await tab.page.goto(broker.url);
  const kq = kqWith("-b", broker.address);
  await steps<LoneScene>({ tab, other, kq, broker, folder }, [
    busyGroup,
    stuckConsumer,
    produceForm,
    exportAfterErasure,
    counts,
    schemaForm,
    pages,
    cancelledExport,
    unreadableRecords,
    tieredRecords,
    keyboardAlone,
    ...SESSION_STEPS,
    lostCoordinator,
  ]);
}
