// A search gives everybody the same records, and its pages and its export have all of them.

import { deepEqual, equal, match } from "node:assert/strict";
import { createProducer } from "../../../core/client/producer.ts";
import { encodeUtf8 } from "../../../core/platform/base/bytes.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { Tab } from "../browser.ts";
import { ndjson, numbersIn, range } from "../records.ts";
import { FIRST_ORDER_MS, Shop } from "../shop.ts";
import type { Stage } from "./scene.ts";

interface ShopScene {
  readonly tab: Tab;
  readonly shop: Shop;
}

const MINUTE_MS = 60_000;
const TOKYO = "Asia/Tokyo";
const NEW_YORK = "America/New_York";

function clockIn(timeZone: string, timeMs: number): string {
  return new Date(timeMs).toLocaleString("sv", { timeZone });
}

/** The requests of the list, once it has `count` of them. */
async function listed(tab: Tab, count: number): Promise<number[]> {
  await tab.sees("Records", `Found ${count} in`);
  await tab.settled();
  return numbersIn(await tab.card("Records").innerText());
}

/** Opens the tab's URL in New York. */
async function asColleague(
  tab: Tab,
  use: (other: Tab) => Promise<void>,
): Promise<void> {
  const other = await Tab.open(tab.page.context().browser()!, "", NEW_YORK);
  try {
    await other.page.goto(tab.page.url());
    await use(other);
    deepEqual(other.faults, []);
  } finally {
    await other.page.close();
  }
}

/** A request each second; every 20th is stamped 10 minutes early. */
const VISITS = range(0, 2400).map((id) => ({
  id,
  timestamp: FIRST_ORDER_MS + id * 1000 - (id % 20 === 19 ? 10 * MINUTE_MS : 0),
}));

function visitsBetween(sinceMs: number, untilMs: number): number[] {
  return VISITS.filter(({ timestamp }) =>
    timestamp >= sinceMs && timestamp < untilMs
  ).map(({ id }) => id);
}

async function searchInTwoZones({ tab, shop }: ShopScene): Promise<void> {
  await shop.kq("topic create visits --replica-assignment 1");
  await shop.kq(
    "produce visits -i ndjson",
    ndjson(
      VISITS.map(({ id, timestamp }) => ({
        timestamp,
        value: `request-${id}`,
      })),
    ),
  );
  const sinceMs = FIRST_ORDER_MS + 10 * MINUTE_MS;
  const untilMs = sinceMs + 10 * MINUTE_MS;
  const expected = visitsBetween(sinceMs, untilMs);
  await tab.page.goto(`${shop.url}#/messages?topic=visits&limit=2000`);
  await tab.settled();
  await tab.field("Read").selectOption("time");
  await tab.submit("Search", {
    Since: clockIn(TOKYO, sinceMs),
    Until: clockIn(TOKYO, untilMs),
  });
  deepEqual(await listed(tab, 600), expected);
  await asColleague(tab, async (other) => {
    deepEqual(await listed(other, 600), expected);
    equal(await other.field("Since").inputValue(), clockIn(NEW_YORK, sinceMs));
    await other.sees("Records", `Headers${clockIn(NEW_YORK, sinceMs)}`);
    await other.submit("Search");
    equal(other.page.url(), tab.page.url());
  });

  const condition = (zone: string) =>
    `timestamp >= "${clockIn(zone, sinceMs)}" and timestamp < "${
      clockIn(zone, sinceMs + MINUTE_MS)
    }" and key != "timestamp > 1h"`;
  const minute = visitsBetween(sinceMs, sinceMs + MINUTE_MS);
  await tab.field("Read").selectOption("beginning");
  await tab.submit("Search", { Condition: condition(TOKYO) });
  deepEqual(await listed(tab, 60), minute);
  await asColleague(tab, async (other) => {
    deepEqual(await listed(other, 60), minute);
    equal(await other.field("Condition").inputValue(), condition(NEW_YORK));
  });
}

async function timesAsTyped({ tab }: ShopScene): Promise<void> {
  const sinceInUrl = async (pattern: RegExp) => {
    await tab.page.waitForURL((url) =>
      pattern.test(decodeURIComponent(url.hash))
    );
  };
  const anHourAgo = (offsetMs: number) =>
    new Date(Date.now() - 60 * MINUTE_MS + offsetMs).toISOString().slice(0, 16);
  const lastHour = () =>
    new RegExp(
      `since=(${[-MINUTE_MS, 0, MINUTE_MS].map(anHourAgo).join("|")})`,
    );
  await tab.go("messages?topic=visits");
  await tab.settled();
  await tab.field("Read").selectOption("time");
  await tab.submit("Search");
  await sinceInUrl(lastHour());
  const today = clockIn(TOKYO, Date.now()).slice(0, 10);
  for (
    const [typed, instant, shown] of [
      [" 2020-01-05 4:00 ", "2020-01-04T19:00:00Z", "2020-01-05 04:00:00"],
      ["2020-01-05", "2020-01-04T15:00:00Z", "2020-01-05 00:00:00"],
      ["2020-01-05T04:00-05:00", "2020-01-05T09:00:00Z", "2020-01-05 18:00:00"],
      ["202001050500", "2020-01-04T20:00:00Z", "2020-01-05 05:00:00"],
      ["9:00", `${today}T00:00:00Z`, `${today} 09:00:00`],
    ]
  ) {
    await tab.submit("Search", { Since: typed });
    await tab.sees("Records", `--since ${instant}`);
    equal(await tab.field("Since").inputValue(), shown);
  }
  await tab.go("messages?topic=visits&from=time&since=1h");
  await sinceInUrl(lastHour());
  // New York's clocks show 01:30 twice on this day.
  await tab.go("messages?topic=visits&from=time&since=2020-11-01T06:30:00Z");
  await asColleague(tab, async (other) => {
    await other.submit("Search", { Text: "request-7" });
    await other.sees(
      "Records",
      "--grep request-7 --since 2020-11-01T06:30:00Z",
    );
  });
}

async function containsAsText({ tab, shop }: ShopScene): Promise<void> {
  await shop.kq("topic create customers --replica-assignment 1");
  await shop.kq(
    "produce customers",
    ["Müller", "M\\u00fcller", "MÜLLER", "Mu\u0308ller", "Miller"].map((name) =>
      `{"name":"${name}","sum":100.5}\n`
    ).join(""),
  );
  for (
    const [Text, Condition, command] of [
      ["Müller ", "", "--grep 'Müller' --by"],
      ["Mu\u0308ller", "", "--grep 'Mu\u0308ller' --by"],
      ["", "value contains Müller", "'value contains Müller'"],
      ["", "value.name contains müller", "'value.name contains müller'"],
    ]
  ) {
    await tab.go("messages?topic=customers");
    await tab.sees("Records", "Found 5 in 5 records");
    await tab.submit("Search", { Text, Condition });
    await tab.sees("Records", command, "Found 4 in 5 records");
  }
  await tab.submit("Search", { Condition: "value.sum >= 100,5" });
  await tab.sees("Records", "100,5 is not a number: write it as 1234.5");
}

async function pagesWithoutGap({ tab, shop }: ShopScene): Promise<void> {
  await tab.go("messages?topic=visits&from=beginning&limit=2000");
  deepEqual(await listed(tab, 2000), range(0, 2000));
  await tab.follow("Newer records");
  deepEqual(await listed(tab, 400), range(2000, 2400));
  const exported = await tab.download("Export as ndjson");
  deepEqual(numbersIn(exported), range(0, 2400));
  await tab.sees("Records", "Exported 2,400 records");
  await shop.kq("topic create visits-again --replica-assignment 1");
  await shop.kq("produce visits-again -i ndjson", exported);
  equal(
    await shop.kq("consume visits-again --until-end -f %d:%v\\n"),
    await shop.kq("consume visits --until-end -f %d:%v\\n"),
  );
}

async function pagesOfLargeRecords({ tab, shop }: ShopScene): Promise<void> {
  await shop.kq("topic create scans --replica-assignment 1,2");
  await shop.kq(
    "produce scans -i ndjson -z zstd",
    ndjson(
      range(0, 70).map((id) => ({
        partition: id % 2,
        timestamp: FIRST_ORDER_MS + id,
        value: `request-${id} `.padEnd(900_000, "."),
      })),
    ),
  );
  await tab.go("messages?topic=scans&from=beginning");
  await tab.sees("Records", "This page is full at 50 MB");
  const first = numbersIn(await tab.card("Records").innerText());
  await tab.follow("Newer records");
  deepEqual([...first, ...await listed(tab, 70 - first.length)], range(0, 70));
  deepEqual(numbersIn(await tab.download("Export as ndjson")), range(0, 70));
}

async function undecodedRecords({ tab, shop }: ShopScene): Promise<void> {
  await shop.kq("topic create refunds refunds-again --replica-assignment 1");
  const schema =
    '{"type":"record","name":"R","fields":[{"name":"id","type":"long"}]}';
  await shop.kq("schema register refunds-value - --type AVRO", schema);
  await shop.kq("produce refunds --encode value", '{"id":1}\n{"id":77}\n');
  // A search decodes, also if the list does not.
  await tab.go("messages?topic=refunds&decode=no&where=value.id==77");
  await tab.sees("Records", "Found 1 in 2 records");
  await shop.kq(
    "produce refunds",
    "plain\ntext\n\0\0\0\x01\x63a\n\0\0\0\x01\x63b\n",
  );
  await tab.follow("Topics");
  await tab.go("messages?topic=refunds&from=beginning");
  await tab.sees("Records", "4 not decoded", /Cannot decode .* no schema 355/);
  equal((await tab.card("Records").innerText()).match(/left \d/i), null);
  await shop.kq(
    "produce refunds-again -i ndjson",
    await tab.download("Export as ndjson"),
  );
  equal(
    await shop.kq("consume refunds-again --until-end -f %v{hex}\\n"),
    await shop.kq("consume refunds --until-end -f %v{hex}\\n"),
  );
  await tab.submit("Search", { Text: "plain" });
  await tab.sees("Records", "the search needs its schema");
  match(await tab.card("Records").getByRole("alert").innerText(), /schema 355/);
  await tab.follow("Search the stored bytes");
  await tab.sees("Records", "Found 1 in 6 records");
}

async function abortedRecords({ tab, shop }: ShopScene): Promise<void> {
  await shop.kq("topic create payments --replica-assignment 1");
  const [{ address }] = JSON.parse(await shop.kq("broker list -o json"));
  const producer = createProducer(denoHost(), {
    "bootstrap.servers": address,
    "transactional.id": "payer",
  });
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.send({ topic: "payments", value: encodeUtf8("request-1") });
  await producer.abortTransaction();
  await producer.close();
  await shop.kq("produce payments", "request-2\n");
  await tab.go("messages?topic=payments&text=request");
  deepEqual(await listed(tab, 1), [2]);
  await tab.field("Include uncommitted").check();
  await tab.submit("Search");
  deepEqual(await listed(tab, 2), [1, 2]);
}

async function failoverDuringExport({ tab, shop }: ShopScene): Promise<void> {
  await shop.kq("topic create trips --replica-assignment 3:1:2,3:2:1,1:2:3");
  const ids = range(0, 1200);
  await shop.kq(
    "produce trips -i ndjson",
    ndjson(ids.map((id) => ({
      partition: id % 3,
      timestamp: FIRST_ORDER_MS + id,
      value: `request-${id} `.padEnd(20_000, "."),
    }))),
  );
  await tab.go("messages?topic=trips&text=request&limit=10");
  deepEqual(await listed(tab, 10), range(0, 10));
  // The quota keeps the search running until the broker has stopped.
  await shop.kq("quota set --user ANONYMOUS consume=200kB/s");
  const exported = tab.download("Export as ndjson");
  await tab.sees("Records", /Exporting: [1-9]/);
  await shop.stop(["broker 3"]);
  await tab.sees("Records", "Exporting");
  await shop.kq("quota set --user ANONYMOUS consume=1GB/s");
  deepEqual(numbersIn(await exported), ids);
}

export async function searches(
  { executable, folder, ending, tab, steps }: Stage,
): Promise<void> {
  const shop = new Shop(executable, folder);
  ending.defer(() => shop.stop());
  await shop.start();
  await tab.page.goto(shop.url);
  // The first step writes the topic `visits` for the others.
  await steps<ShopScene>({ tab, shop }, [
    searchInTwoZones,
    timesAsTyped,
    containsAsText,
    pagesWithoutGap,
    pagesOfLargeRecords,
    undecodedRecords,
    abortedRecords,
    failoverDuringExport,
  ]);
}
