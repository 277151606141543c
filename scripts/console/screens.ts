// The user's actions on each screen, and the expected results.

import { equal, match, ok } from "node:assert/strict";
import type { Tab } from "./browser.ts";
import { RECORD_STEPS } from "./records.ts";
import { FIRST_ORDER_MS, ODD_NAME, ODD_SHOWN, type Shop } from "./shop.ts";

/** What the command below a card prints in a shell. */
async function twin(tab: Tab, shop: Shop, card: string): Promise<string> {
  return await shop.pasted(
    await tab.card(card).getByTestId("command").first().innerText(),
  );
}

async function overview(tab: Tab, shop: Shop) {
  await tab.page.goto(shop.url);
  await tab.sees("Health", "3 of 3 brokers reached");
  await tab.sees("Highest lag", "billing");
  const { clusterId } = JSON.parse(await shop.kq("cluster info -o json"));
  const banner = tab.page.getByRole("banner").filter({ hasText: clusterId });
  await banner.waitFor();
  ok((await banner.boundingBox())!.height < 60, "The header has one line");
  await tab.page.getByText("Times in Asia/Tokyo").waitFor();
  await tab.picture("overview-well");
  await shop.stop(["broker 3"]);
  await tab.sees(
    "Health",
    "Broker 3 is offline",
    "Without a leader: sessions:1",
    "Under-replicated",
  );
  await tab.sees("Load", /Bytes in[\d.]+ kB\/s/);
  match(await twin(tab, shop, "Health"), /broker 3 is offline/);
  await tab.picture("overview");
}

async function events(tab: Tab, shop: Shop) {
  await tab.sees("Latest cluster events", "the events of broker 3 are missing");
  await tab.page.locator('.mark[title*="broker-stopped (broker 3)"]').first()
    .waitFor();
  // The earlier events with this name may have been on the broker that has stopped.
  await shop.kq(
    "config set topic clicks segment.jitter.ms=1 -X",
    "",
    `client.id=${ODD_NAME}`,
  );
  await tab.follow("Events");
  await tab.sees(
    "Recent events",
    "partition-offlinesessions:1",
    "the events of broker 3 are missing",
    "<b>x</b>",
  );
  await tab.picture("events");
  await tab.submit("Search", { Topic: "copies" });
  await tab.sees("Recent events", "--topic copies", "admin-changetopic copies");
  match(await twin(tab, shop, "Recent events"), /admin-change +topic copies/);
  await tab.page.goto(`${shop.url}#/topics?name=orders&tab=Events`);
  await tab.sees("Recent events", "isr-shrankorders:");
  await tab.picture("topic-events");
  await tab.follow("Groups", "analytics");
  await tab.sees("Recent events", "--group analytics", "the history begins");
  await tab.follow("Clients");
  await tab.sees("Connected clients", ODD_SHOWN);
  await tab.sees("Clients that strain a broker", "None");
  await tab.picture("clients");
}

async function topics(tab: Tab, shop: Shop) {
  await tab.follow("Topics");
  await tab.sees(
    "All topics",
    /sessions1 without a leader.*orders3 under-replicated.*attachments/,
  );
  match(
    await twin(tab, shop, "All topics"),
    /\nsessions .*\norders .*\nattachments /,
  );
  await tab.picture("topics");
  await tab.submit("Records in");
  await tab.sees("All topics", /Bytes outclicks/);
  await tab.field("Filter").fill("ORD");
  await tab.sees("All topics", "1 of 5");
  await tab.follow("orders");
  await tab.sees("Partitions", "3: not in sync", "Offsets kept600");
  await tab.sees("Summary", /On disk[\d.]+ kB/, "Retention24 h");
  await tab.picture("topic");
  await tab.follow("Consumers");
  await tab.sees("Groups that read it", /billing.*300\d+ min/);
  await tab.follow("Settings");
  await tab.sees("Configuration", "retention.ms86400000 (24 h)this topic");
}

async function search(tab: Tab) {
  await tab.follow("Browse messages");
  await tab.sees(
    "Records",
    "Found 60 in 60 records",
    /Headers[^{]*\{"order":\{"id":599,/,
  );
  await tab.submit("Search", { Condition: "value.order.id ==" });
  await tab.sees("Records", "at column 18");
  await tab.submit("Search", { Condition: "value.order.id == 7" });
  await tab.sees("Records", "Found 1 in 600 records", "customer-7");
  await tab.submit("Search", {
    Text: "kyoto",
    Condition: "header.source == app and value.order.id < 60",
  });
  await tab.sees("Records", "Found 5 in 600 records");
  await tab.page.reload();
  await tab.page.getByText("customer-18").click();
  await tab.sees("Records", '"city": "Kyoto"', "Header source");
  await tab.picture("messages");
  const timeOf = (id: number) =>
    new Date(FIRST_ORDER_MS + id * 1000).toLocaleString("sv", {
      timeZone: "Asia/Tokyo",
    });
  await tab.field("Read").selectOption("time");
  await tab.submit("Search", {
    Since: timeOf(100),
    Until: timeOf(110),
    Text: "",
    Condition: "",
  });
  await tab.sees("Records", "Found 10 in 10 records", `Headers${timeOf(100)}`);
}

async function incompleteSearch(tab: Tab) {
  await tab.follow("Topics", "sessions", "Browse messages");
  await tab.sees("Records", /incomplete.*sessions:1 \(no leader\)/);
}

async function exporting(tab: Tab, shop: Shop) {
  await tab.follow("Messages", "attachments");
  await tab.sees(
    "Records",
    "Found 5",
    "gonenull",
    "nullempty",
    "binary, 6 B",
    ODD_SHOWN,
  );
  await tab.page.getByText("long", { exact: true }).click();
  await tab.sees("Records", '"id": 9007199254740993');
  await tab.picture("messages-odd");
  const exported = await tab.download("Export as ndjson");
  equal(exported, await twin(tab, shop, "Records"));
  await shop.kq("produce copies -i ndjson", exported);
  equal(
    await shop.kq("consume copies --until-end -o ndjson"),
    exported.replaceAll("attachments", "copies"),
  );
}

async function live(tab: Tab) {
  await tab.field("Read").selectOption("live");
  await tab.submit("Search", { Topic: "clicks" });
  await tab.page.getByRole("row").nth(20).waitFor();
  await tab.submit("Stop");
  await tab.sees("Records", "Stopped.");
}

async function groups(tab: Tab, shop: Shop) {
  await tab.follow("Groups");
  await tab.sees("All groups", /billing.*300\d+ min/, "analyticsStable");
  await tab.picture("groups");
  await tab.follow(ODD_SHOWN);
  await tab.sees(
    "Offsets and members",
    "Lag in offsetsunknown",
    "sessions:1 is unknown",
  );
  match(
    await twin(tab, shop, "Offsets and members"),
    /<b>x<\/b>[^]*topic: attachments/,
  );
  await tab.follow("Groups", "analytics");
  await tab.sees("Offsets and members", ODD_SHOWN);
  await tab.submit("Preview");
  await tab.sees(
    "Reset offsets",
    "the group is active",
    "or use “Make its members join again”",
  );
  await tab.sees("Offsets and members", /The group|Consumer/, "Fetch position");
  await tab.sees("Lag, for up to 24 hours", "Lag in offsets");
  await tab.picture("group-active");
}

async function reset(tab: Tab, shop: Shop) {
  await tab.follow("Groups", "billing");
  await tab.field("Move").selectOption("shift-by");
  await tab.submit("Preview", { Offsets: "-10" });
  await tab.sees("Reset offsets", "reads 10 offsets again");
  match(await twin(tab, shop, "Reset offsets"), /orders +0 +100 +90 /);
  await tab.picture("group");
  await tab.submit("Reset 3 offsets");
  await tab.sees("Offsets and members", "Lag in offsets330");
}

async function skipOneRecord(tab: Tab, shop: Shop) {
  const before = await shop.kq("offset export billing");
  await tab.field("Move").selectOption("skip");
  await tab.submit("Preview", { Partition: "1" });
  await tab.sees("Reset offsets", "skips 1 record");
  await tab.submit("Reset 1 offset");
  await tab.sees("Reset offsets", /To undo(?! the)/);
  equal(
    await shop.kq("offset export billing"),
    before.replace("orders,1,90", "orders,1,91"),
  );
  await tab.picture("skip");
  await tab.submit("Undo");
  await tab.sees("Reset offsets", "undone");
  equal(await shop.kq("offset export billing"), before);
}

async function skipAfterMarker(tab: Tab, shop: Shop) {
  await shop.kq(
    "topic create ledger --replica-assignment 1",
  );
  await shop.kq(
    "produce ledger --transactional-id t --commit-every 1",
    "first\npoison\nlast\n",
  );
  await shop.kq("offset seek books ledger:0 1 --execute");
  await tab.follow("Groups", "books");
  await tab.sees("Offsets and members", "ledger");
  await tab.field("Move").selectOption("skip");
  for (const [value, offset] of [["poison", 3], ["last", 5]] as const) {
    await tab.submit("Preview", { Partition: "0" });
    await tab.sees("Reset offsets", value, "skips 1 record");
    await tab.submit("Reset 1 offset");
    await tab.sees("Reset offsets", /To undo(?! the)/);
    equal(await shop.kq("offset export books"), `ledger,0,${offset}\n`);
  }
  await tab.submit("Preview");
  await tab.sees("Reset offsets", "has read all records");
}

async function paging(tab: Tab, shop: Shop) {
  await shop.kq("topic create events --replica-assignment 1,2");
  await shop.kq("produce events -p 0", "other\n");
  await shop.kq(
    "produce events -p 1",
    Array.from({ length: 50 }, (_, index) => `e${index}.\n`).join(""),
  );
  await tab.follow("Topics", "events", "Browse messages");
  await tab.field("Page through").selectOption("1");
  await tab.picture("pages");
  await tab.follow("Older records");
  await tab.sees("Records", /Found 20 .*e10\..*e29\./);
  await tab.follow("Older records");
  await tab.sees("Records", /Found 10 .*e0\..*e9\./);
  await tab.follow("Newer records");
  await tab.sees("Records", /Found 20 .*e10\..*e29\./);
}

async function retentionAndPurge(tab: Tab, shop: Shop) {
  await shop.kq("offset seek audit events:1 45 --execute");
  const settings = await shop.kq("config get topic events");
  await tab.follow("Topics", "events", "Settings");
  await tab.submit("Preview the change", {
    Setting: "retention.ms",
    "New value": "7",
  });
  await tab.sees("Configure", "deletes about 51 records", "audit (6 records)");
  await tab.sees("Configure", "retention.ms604800000 (7 days)7");
  await tab.picture("costs");
  await tab.field("New value").fill("3d");
  await tab.page.getByRole("button", { name: "Save" }).waitFor({
    state: "detached",
  });
  await tab.submit("Preview the change");
  await tab.submit("Save");
  await tab.submit("Undo");
  await tab.sees("Configure", "undone");
  equal(await shop.kq("config get topic events"), settings);
  await tab.follow("Purge or delete");
  await tab.field("Records to delete").selectOption("all");
  await tab.submit("Preview the purge", { "In partition": "1" });
  await tab.sees(
    "Purge records",
    "(50 records",
    "audit has not read 5",
    "for good",
  );
  await shop.kq("produce events -p 1", "late\n");
  await tab.submit("Delete these records for good");
  await tab.sees("Purge records", "Purged");
  equal(await shop.kq("consume events:1 --until-end"), "late\n");
  equal(await shop.kq("consume events:0 --until-end"), "other\n");
}

async function brokers(tab: Tab, shop: Shop) {
  await tab.follow("Brokers");
  await tab.sees("Load", "3offline", "controller", "broker-2/data");
  match(await twin(tab, shop, "Load"), /broker-2\/data[^]*state: away/);
  await tab.picture("brokers");
  await tab.follow("2");
  await tab.sees("Configuration", "broker.id2");
}

async function access(tab: Tab, shop: Shop) {
  await tab.follow("Access");
  await tab.sees("Rules", "User:bobdeny");
  await tab.sees("Users", "aliceSCRAM");
  const filter = tab.card("Rules").getByLabel("Filter");
  await filter.fill("bob write");
  await tab.sees("Rules", "1 of 3");
  await filter.fill("");
  await tab.sees("Quotas", "1 MB/s");
  await tab.submit("Check", { User: "bob", Name: "orders" });
  await tab.sees("Check authorization", /No.*User:bob/);
  await tab.submit("Check", { User: "alice" });
  await tab.sees("Check authorization", /Yes.*User:alice.*ord/);
  match(await twin(tab, shop, "Check authorization"), /orders +true/);
  await tab.picture("access");
}

async function accessActions(tab: Tab) {
  await tab.submit("Create user", { "User name": "carol" });
  await tab.sees(
    "New passwords",
    /password of carol is shown only once: [\w-]{32}/,
  );
  await tab.submit("I have saved it");
  await tab.sees("Users", "carolSCRAM");
  await tab.submit("Add ACL", { Principal: "carol", "Resource name": "ord*" });
  await tab.sees("Add or remove an ACL", "can never match");
  await tab.submit("Add ACL", { "Resource name": "clicks" });
  await tab.sees("Rules", "User:carolallowwritetopicclicks");
  await tab.picture("access-changes");
  await tab.field("Change").selectOption("remove");
  await tab.submit("Remove ACL");
  await tab.card("Rules").filter({ hasText: "User:bob", hasNotText: "carol" })
    .waitFor();
  await tab.field("Action").selectOption("delete");
  await tab.submit("Delete user", { "Type the name again": "carol" });
  await tab.sees("Change a user", "Deleted carol");
}

async function groupActions(tab: Tab, shop: Shop) {
  await shop.kq("offset seek old orders:0 0 --execute");
  await tab.follow("Groups", "old");
  await tab.submit("Preview the deletion", { "Type the group's name": "old" });
  await tab.submit("Delete the group");
  await tab.sees("Delete the group", "Deleted old");
  await tab.submit("Undo");
  await tab.sees("Delete the group", "undone");
  equal(await shop.kq("offset export old"), "orders,0,0\n");
}

async function redrive(tab: Tab, shop: Shop) {
  await shop.kq("topic create jobs dlq.jobs --replica-assignment 1");
  await shop.kq(
    "topic alter dlq.jobs --config errors.deadletterqueue.group.enable=true",
  );
  await shop.kq(
    "config set group workers errors.deadletterqueue.topic.name=dlq.jobs",
  );
  await shop.kq("produce jobs", "bad\n");
  await shop.kq(
    "queue work jobs -g workers --from-beginning --until-empty --reject-code 1 -- false",
  );
  await tab.follow("Groups", "workers");
  await tab.sees(
    "Offsets and members",
    "In flight0Retried0Dead-lettered1Discarded0Deleted unprocessed0",
  );
  await tab.submit("Preview a redrive of dlq.jobs");
  await tab.sees("Dead letters", "jobs:0:0");
  equal(await shop.kq("consume jobs --until-end"), "bad\n");
  await tab.submit("Redrive 1 record");
  await tab.sees("Dead letters", "jobs:0:1");
  equal(await shop.kq("consume jobs --until-end"), "bad\nbad\n");

  await tab.follow("Topics", "jobs", "Browse messages");
  await tab.sees("Records", "Found 2");
  await tab.page.getByRole("row").nth(1).click();
  await tab.submit("Resend", { "To topic": "jobs" });
  await tab.page.getByText("Sent to jobs:0:2.").waitFor();
  await tab.picture("messages-resend");
  equal(await shop.kq("consume jobs --until-end"), "bad\nbad\nbad\n");
}

async function topicActions(tab: Tab, shop: Shop) {
  await tab.follow("Topics");
  await tab.submit("Create", {
    Name: "drafts",
    Partitions: "1",
    Replicas: "1",
  });
  await tab.sees("Create a topic", "Created drafts");
  await tab.follow("drafts", "Settings");
  await tab.submit("Preview the increase", { "Increase partitions to": "2" });
  await tab.sees("Add partitions", "partitions of drafts from 1 to 2");
  await tab.submit("Preview the change", {
    Setting: "retention.ms",
    "New value": "86400000",
  });
  await tab.submit("Save");
  await tab.sees(
    "Configure",
    "Saved",
    "kq config set topic drafts retention.ms=86400000",
  );
  await tab.follow("Produce");
  await tab.submit("Produce", {
    Key: "k",
    Value: "it's here",
    Headers: "a=1\nb=x=y",
  });
  await tab.sees("Produce a record", "1 record sent");
  equal(
    await shop.kq("consume drafts --until-end -f %h{%k:%v;}"),
    "a:1;b:x=y;",
  );
  await twin(tab, shop, "Produce a record");
  await tab.follow("Purge or delete");
  await tab.submit("Preview the deletion", {
    "Type the topic's name": "drafts",
  });
  await tab.submit("Delete the topic");
  await tab.sees("Delete the topic", "Deleted drafts");
  await tab.follow("Topics");
  await tab.submit("Undelete drafts");
  await tab.sees("Undelete", "Restored");
  await tab.follow("drafts");
  await tab.sees("Partitions", "Offsets kept2");
}

async function schemas(tab: Tab, shop: Shop) {
  const file = await Deno.makeTempFile({ suffix: ".avsc" });
  const fields = [{ name: "total", type: "long" }];
  await Deno.writeTextFile(
    file,
    JSON.stringify({ type: "record", name: "Invoice", fields }),
  );
  await shop.kq(
    "topic create invoices _schemas --partitions 1 --replication-factor 1",
  );
  await shop.kq(`produce invoices --schema ${file}`, '{"total":7}\n');
  await Deno.remove(file);
  await tab.follow("Schemas");
  await tab.sees("Subjects", /invoices-value.*AVRO/);
  await tab.follow("invoices-value");
  await tab.page.getByRole("cell", { name: "AVRO" }).click();
  await tab.sees("Versions", '"name": "Invoice"');
  await tab.follow("Schemas");
  await tab.sees("Subjects", "invoices-value");
  await tab.field("Format").selectOption("PROTOBUF");
  await tab.submit("Register", {
    Subject: "notes-value",
    Schema: 'syntax = "proto3";\nmessage Note { string text = 1; }',
  });
  await tab.sees("Register a schema", "Registered with id 2");
  await tab.sees("Subjects", /notes-value.*PROTOBUF/);
  await tab.picture("schemas");
  await tab.follow("Topics", "invoices", "Produce");
  await tab.submit("Produce", { Value: '{"total":"x"}' });
  await tab.sees("Produce a record", "field total");
  await tab.submit("Produce", { Value: '{"total":90}' });
  await tab.sees("Produce a record", "1 record sent");
  await tab.follow("Browse messages");
  await tab.sees("Records", '{"total":7}', '{"total":90}');
  await tab.submit("Search", { Condition: "value.total > 10" });
  await tab.sees("Records", "Found 1 in 2 records");
}

async function darkAndNarrow(tab: Tab) {
  await tab.page.emulateMedia({ colorScheme: "dark" });
  await tab.follow("Overview");
  await tab.sees("Load", "Records in");
  await tab.sees("Highest lag", "billing");
  await tab.picture("overview-dark");
  await tab.page.setViewportSize({ width: 390, height: 800 });
  await tab.page.waitForFunction(() =>
    Reflect.get(globalThis, "document").body.scrollWidth <= 390
  );
  await tab.picture("overview-narrow");
  for (
    const [hash, card, text] of [
      ["groups?name=billing", "Offsets and members", "orders"],
      ["messages?topic=invoices", "Records", '{"total":7}'],
    ]
  ) {
    await tab.go(hash);
    await tab.sees(card, text);
    const overflows = await tab.card(card).locator(".scrolls").evaluateAll((
      all,
    ) => all.some((each) => each.scrollWidth > each.clientWidth));
    ok(!overflows, `${card} needs no sideways scrolling`);
    await tab.picture(`${hash.split("?")[0]}-narrow`);
  }
  await tab.follow("Overview");
}

async function clusterGone(tab: Tab, shop: Shop) {
  await shop.stop();
  await tab.sees("Health", "is not responding");
}

/** In this order: each begins where the previous one ended. */
export const STEPS = [
  overview,
  events,
  topics,
  search,
  incompleteSearch,
  exporting,
  live,
  groups,
  reset,
  skipOneRecord,
  skipAfterMarker,
  paging,
  retentionAndPurge,
  brokers,
  access,
  accessActions,
  groupActions,
  redrive,
  topicActions,
  schemas,
  ...RECORD_STEPS,
  darkAndNarrow,
  clusterGone,
];
