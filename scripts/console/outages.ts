// Every screen with a broker that is slow, is stopped, or denies access.

import { equal } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { RunningKq } from "../../core/testing/running_kq.ts";
import type { Tab } from "./browser.ts";

/** Each screen, its main card, a text of that card, and its text for a user who may only read `orders`. */
const SCREENS: readonly (readonly [string, string, string, string])[] = [
  ["overview", "Health", "2 topics", "topics that you may see"],
  ["events", "Recent events", "broker-started", "hide any events"],
  ["topics", "All topics", "salaries", "hide any topics"],
  ["topics?name=salaries", "Partitions", "Offsets kept", "No permission"],
  [
    "topics?name=salaries&tab=Settings",
    "Configuration",
    "at their defaults",
    "No permission",
  ],
  ["messages?topic=salaries", "Records", "a secret", "No permission"],
  ["groups", "All groups", "payroll", "hide any groups"],
  [
    "groups?name=payroll",
    "Offsets and members",
    "Lag in offsets",
    "No permission",
  ],
  ["clients", "Clients that strain a broker", "None", "not authorized"],
  ["schemas", "Subjects", "no subjects", "not authorized"],
  ["brokers", "Load", "Disk used", "the Describe permission"],
  ["access", "Quotas", "No quotas", "not authorized"],
];

/** Longer than the page's longest rest between two calls, and than its limit for a response. */
const REST_MS = 31_000;
const OVERDUE_MS = 11_000;

/** One broker with a console, which can be frozen and restarted. */
export class LoneBroker {
  readonly #port = freePorts(2);
  readonly address = `127.0.0.1:${this.#port}`;
  readonly url = `http://127.0.0.1:${this.#port + 1}/`;
  #running: RunningKq | null = null;

  constructor(
    private readonly executable: string,
    private readonly folder: string,
    /** Returns further settings as `KEY=VALUE`. It gets the broker's address. */
    private readonly settings: (address: string) => string[] = () => [],
  ) {}

  async start(): Promise<void> {
    this.#running = new RunningKq([
      ...["broker", "start", "--console-port", `${this.#port + 1}`],
      `--override=log.dirs=${this.folder}`,
      `--override=listeners=PLAINTEXT://127.0.0.1:${this.#port}`,
      "--override=offsets.topic.num.partitions=1",
      "--override=http.console=write",
      ...this.settings(this.address).map((setting) => `--override=${setting}`),
    ], this.executable);
    await this.#running.until(/ready on/);
  }

  async stop(): Promise<void> {
    await this.#running?.stop();
    this.#running = null;
  }

  /** Starts `kq console` for this broker. */
  startConsole(...flags: string[]): RunningKq {
    return new RunningKq(
      ["console", `--port=${freePorts()}`, "-b", this.address, ...flags],
      this.executable,
    );
  }

  async whileFrozen(use: () => Promise<void>): Promise<void> {
    this.#running!.signal("SIGSTOP");
    await use().finally(() => this.#running!.signal("SIGCONT"));
  }

  async kq(line: string, stdin = ""): Promise<void> {
    const { exitCode, stderr } = await runCommand(
      [...line.split(" "), "-b", this.address],
      { stdin },
    );
    equal(exitCode, 0, stderr);
  }
}

function pictureName(state: string, place: string): string {
  return `${state}-${place.replaceAll(/\W+/g, "-")}`;
}

/** Moves the page's clock on until a card shows a text. */
async function seesLater(
  tab: Tab,
  card: string,
  hasText: string | RegExp,
  stepMs: number,
): Promise<void> {
  const found = tab.card(card).filter({ hasText });
  for (let left = 10; left > 0 && await found.count() === 0; left--) {
    await tab.page.clock.fastForward(stepMs);
    await found.waitFor({ timeout: 200 }).catch(() => {});
  }
  await found.waitFor();
}

async function slow(tab: Tab, broker: LoneBroker): Promise<void> {
  await broker.kq("produce salaries", "a secret\n");
  await broker.kq("offset seek payroll salaries:0 0 --execute");
  await tab.page.clock.install();
  await tab.page.goto(broker.url);
  const hasText = /Not updated since \d\d:|No response from the cluster/;
  for (const [place, card, text] of SCREENS) {
    await tab.go(place);
    await tab.sees(card, text, /as of \d\d:\d\d:\d\d/);
    await broker.whileFrozen(async () => {
      const refresh = tab.card(card).getByRole("button", { name: "Refresh" });
      if (await refresh.count() > 0) await refresh.click();
      await seesLater(tab, card, hasText, REST_MS);
      await tab.picture(pictureName("slow", place));
    });
    await tab.card(card).filter({ hasText: text, hasNotText: hasText })
      .waitFor();
  }
}

async function liveView(tab: Tab, broker: LoneBroker): Promise<void> {
  const seesNew = (value: string): Promise<void> =>
    tab.repeatsUntil(
      "Records",
      value,
      () => broker.kq("produce ticks", `${value}\n`),
    );
  await broker.kq("topic create ticks");
  await tab.go("messages?topic=ticks&from=live");
  await seesNew("before");
  await broker.whileFrozen(() =>
    seesLater(tab, "Records", "Not updated since", OVERDUE_MS)
  );
  await tab.sees("Records", "live, keeps");
  await tab.page.clock.fastForward(OVERDUE_MS);
  await broker.stop();
  await tab.sees("Records", "waiting, keeps", "before");
  await tab.picture("live-interrupted");
  await broker.start();
  await seesNew("after");
  await tab.sees(
    "Records",
    "live, keeps",
    "before",
    /records written between \d.* may be missing/,
  );
  await tab.picture("live-resumed");
}

async function stopped(tab: Tab, broker: LoneBroker): Promise<void> {
  await tab.go("groups?name=payroll");
  await tab.field("Move").selectOption("shift-by");
  await tab.submit("Preview", { Offsets: "1" });
  await tab.submit("Reset 1 offset");
  await tab.sees("Reset offsets", /To undo(?! the)/);
  await broker.stop();
  await seesLater(tab, "Offsets and members", "is not responding", REST_MS);
  await tab.submit("Undo");
  await tab.sees("Reset offsets", "may have been applied");
  await tab.go("topics");
  await tab.submit("Create", { Name: "late" });
  await tab.sees("Create a topic", "may have been applied");
  for (const [place, card, text] of SCREENS) {
    await tab.go(place);
    await tab.card(card).filter({
      hasText: "is not responding",
      hasNotText: text,
    }).waitFor();
    await tab.picture(pictureName("stopped", place));
  }
}

export const OUTAGE_STEPS = [slow, liveView, stopped];

/** For a tab that is logged in as the user who may only read `orders`. */
export async function denied(tab: Tab): Promise<void> {
  for (const [place, card, text, denial] of SCREENS) {
    await tab.go(place);
    await tab.card(card).filter({ hasText: denial, hasNotText: text })
      .waitFor();
    await tab.settled();
    await tab.picture(pictureName("denied", place));
  }
}
