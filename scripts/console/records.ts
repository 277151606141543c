// The user's actions on records and groups whose lists could be partial or misleading.

import { deepEqual, equal, ok } from "node:assert/strict";
import type { Tab } from "./browser.ts";
import { FIRST_ORDER_MS, type Shop } from "./shop.ts";

export function ndjson(records: readonly object[]): string {
  return records.map((each) => `${JSON.stringify(each)}\n`).join("");
}

export function range(from: number, to: number, step = 1): number[] {
  return Array.from(
    { length: Math.ceil((to - from) / step) },
    (_, index) => from + index * step,
  );
}

export function numbersIn(text: string): number[] {
  return [...text.matchAll(/request-(\d+)/g)].map(([, id]) => Number(id));
}

/** Waits for the page that has exactly these requests. */
async function seesRequests(tab: Tab, ids: readonly number[]): Promise<void> {
  await tab.sees("Records", `request-${ids.at(-1)}.`, `Found ${ids.length} in`);
  await tab.settled();
  deepEqual(numbersIn(await tab.card("Records").innerText()), ids);
}

/** The export has the matches of all pages. */
async function exportsRequests(
  tab: Tab,
  ids: readonly number[],
): Promise<void> {
  deepEqual(numbersIn(await tab.download("Export as ndjson")), ids);
}

async function searchInTimeOrder(tab: Tab, shop: Shop): Promise<void> {
  await shop.kq("topic create requests --replica-assignment 1,2,1");
  // Partition 2 is quiet, and has no match of the search below on its first page.
  await shop.kq(
    "produce requests -i ndjson",
    ndjson(
      range(0, 2400).map((id) => ({
        partition: id % 100 === 99 ? 2 : id % 2,
        timestamp: FIRST_ORDER_MS + id * 1000,
        value: `request-${id}. ${id % 3 === 0 ? "failed" : "ok"}`,
      })),
    ),
  );
  await tab.go("messages?topic=requests");
  await tab.sees(
    "Records",
    "the last 20 records of each partition",
    "the list lacks records of some partitions",
    "1199nullrequest-2398",
  );
  await tab.picture("messages-newest");
  await tab.field("Read").selectOption("time");
  await tab.submit("Search", { Since: `${FIRST_ORDER_MS + 1_200_000}` });
  await seesRequests(tab, range(1200, 1700));
  await tab.sees("Records", "a later page can have earlier times");
  await tab.follow("Newer records");
  await seesRequests(tab, range(1700, 2200));
  await tab.follow("Newer records");
  await seesRequests(tab, range(2200, 2400));
  await tab.sees("Records", "the last page");
  await tab.page.reload();
  await tab.follow("Older records");
  await seesRequests(tab, range(1700, 2200));
  await exportsRequests(tab, range(1200, 2400));

  await tab.field("Read").selectOption("beginning");
  await tab.submit("Search", { Text: "failed", "Find at most": "20" });
  await seesRequests(tab, range(0, 60, 3));
  await tab.follow("Newer records");
  await seesRequests(tab, range(60, 120, 3));
  await exportsRequests(tab, range(0, 2400, 3));
  await tab.picture("messages-pages");

  await tab.submit("Search", { Text: "-1500.", "Look through": "1000" });
  await tab.sees("Records", "No record was found so far");
  await tab.follow("Newer records");
  await tab.sees("Records", "Found 1 in 1000 records", "request-1500.");
}

async function textAsItIsSeen(tab: Tab, shop: Shop): Promise<void> {
  await shop.kq("topic create people --replica-assignment 1");
  await shop.kq("produce people", '{"name":"J\\u00fcrgen"}\n{"name":"Jo"}\n');
  await tab.go("messages?topic=people&text=Jürgen");
  await tab.sees("Records", "Found 1 in 2 records");
  const stack = "Error: failed\n\tat main";
  await tab.go("topics?name=people&tab=Produce");
  await tab.submit("Produce", { Value: stack });
  await tab.sees("Produce a record", "1 record sent");
  equal(await shop.kq("consume people --last 1"), `${stack}\n`);
  await tab.follow("Browse messages");
  await tab.page.getByText("Error: failed").click();
  await tab.page.locator("pre").filter({ hasText: /failed\n\tat/ }).waitFor();
}

/** Continues with the topic `invoices`, which has a schema and two records. */
async function recordWithoutItsSchema(tab: Tab, shop: Shop): Promise<void> {
  await tab.go("topics?name=invoices&tab=Produce");
  await tab.settled();
  await tab.field("Encode").selectOption("text");
  await tab.sees("Produce a record", "have the schema invoices-value");
  await tab.submit("Produce without the schema", { Value: '{"total":13}' });
  await tab.sees("Produce a record", "1 record sent");
  await tab.picture("produce-as-text");
  await tab.follow("Browse messages");
  await tab.sees("Records", "1 not decoded", 'not decoded {"total":13}');
  await tab.page.getByText('{"total":90}').click();
  await tab.sees("Records", "Value decoded");
  await tab.picture("messages-undecoded");
  equal(
    await tab.download("Export decoded ndjson"),
    await shop.kq(
      "consume invoices --until-end --decode auto --mark-decoded -o ndjson",
    ),
  );
}

async function binaryFormats(tab: Tab, shop: Shop): Promise<void> {
  await shop.kq("topic create counts --replica-assignment 1");
  await shop.kq("produce counts -f %v{hex}\\n", "7fffffffffffffff\n616263\n");
  await tab.go("messages?topic=counts");
  await tab.sees("Records", "binary, 8 B");
  await tab.field("Value type").selectOption("long");
  await tab.submit("Search");
  await tab.sees("Records", "9223372036854775807", "not decoded abc");
  await tab.picture("messages-numbers");
  await tab.go("messages?topic=__consumer_offsets&text=billing");
  await tab.sees("Records", '"group":"billing"', '{"offset":100,');
  await tab.picture("messages-offsets");
}

async function manyGroups(tab: Tab, shop: Shop): Promise<void> {
  await shop.kq("topic create chores --replica-assignment 1");
  await shop.kq("produce chores", "chore\n".repeat(1176));
  await shop.kq("offset seek caught-up chores:0 1176 --execute");
  for (const id of range(10, 22)) {
    await shop.kq(`offset seek batch-${id} chores:0 ${id} --execute`);
  }
  const row = (group: string) =>
    tab.page.getByRole("row").filter({ hasText: group });
  await tab.go("topics?name=chores&tab=Consumers");
  await tab.sees("Groups that read it", "12 groups are behind");
  await row("batch-10").filter({ hasText: "no consumer" }).waitFor();
  await row("batch-21").filter({ hasText: "not diagnosed" }).waitFor();
  equal(await row("caught-up").getByRole("cell").last().innerText(), "");
  await tab.picture("groups-many");
  await tab.field("Filter").fill("batch-21");
  await row("batch-21").filter({ hasText: "no consumer" }).waitFor();
  await tab.follow("Overview");
  await tab.sees("Highest lag", /\d+ more with lag/);
  await shop.kq(
    "group delete --yes",
    "",
    ...range(10, 22).map((id) => `batch-${id}`),
  );
}

async function groupProtocols(tab: Tab, shop: Shop): Promise<void> {
  const consume = "consume people --until-end -X group.protocol";
  await shop.kq(`${consume}=classic -g old-style`);
  await shop.kq(`${consume}=consumer -g new-style`);
  await tab.follow("Groups");
  await tab.sees("All groups", "old-styleEmptyclassic", "workersEmptyshare");
  await tab.follow("new-style");
  await tab.sees("Offsets and members", "ProtocolKIP-848");
  await tab.follow("Groups", "caught-up");
  await tab.sees("Offsets and members", "11761176");
  ok(!(await tab.card("Offsets and members").innerText()).includes("1,176"));
}

/** In this order, after the step `schemas`. */
export const RECORD_STEPS = [
  recordWithoutItsSchema,
  searchInTimeOrder,
  textAsItIsSeen,
  binaryFormats,
  manyGroups,
  groupProtocols,
];
