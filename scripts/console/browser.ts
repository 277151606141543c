// Chromium, with a console tab that records all errors.

import {
  type Browser,
  chromium,
  type ConsoleMessage,
  type Locator,
  type Page,
} from "playwright-core";
import { noteButtons, WATCH_BUTTONS } from "./buttons.ts";
import { debianTool } from "../harness/install/install.ts";

const PATIENCE_MS = 90_000;

export async function startBrowser(): Promise<Browser> {
  return await chromium.launch({
    executablePath: await debianTool("chromium"),
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
    ],
  });
}

export class Tab {
  /** Exceptions, and violations of the page's security policy. */
  readonly faults: string[] = [];

  private constructor(readonly page: Page, private readonly pictures: string) {
    page.setDefaultTimeout(PATIENCE_MS);
    page.on("pageerror", (error: Error) => this.faults.push(`${error.stack}`));
    page.on("console", (message: ConsoleMessage) => {
      noteButtons(message.text());
      if (message.text().includes("Security Policy")) {
        this.faults.push(message.text());
      }
    });
  }

  /** @param pictures The folder for screenshots; `""` for none. */
  static async open(
    browser: Browser,
    pictures = "",
    timezoneId = "Asia/Tokyo",
  ): Promise<Tab> {
    const page = await browser.newPage({
      viewport: { width: 1280, height: 720 },
      locale: "en-US",
      timezoneId,
      // The script has just created the CA.
      ignoreHTTPSErrors: true,
    });
    await page.context().addInitScript(WATCH_BUTTONS);
    return new Tab(page, pictures);
  }

  /** Opens a second tab of the same browser profile. As with "Duplicate", it has this tab's session. */
  async duplicate(): Promise<Tab> {
    const [page] = await Promise.all([
      this.page.waitForEvent("popup"),
      this.page.evaluate("void open(location.href)"),
    ]);
    await page.waitForLoadState();
    return new Tab(page, this.pictures);
  }

  card(name: string): Locator {
    return this.page.getByRole("region", { name, exact: true });
  }

  /** Opens a screen of the current console, by the part of its URL after `#/`. */
  async go(place: string): Promise<void> {
    await this.page.goto(new URL(`#/${place}`, this.page.url()).href);
    // The page renders the new screen after the event of the navigation.
    await this.page.evaluate("new Promise(requestAnimationFrame)");
  }

  /** Waits until no card is waiting for its first response. */
  async settled(): Promise<void> {
    await this.page.locator("main:not(:has([aria-busy=true]))").waitFor();
  }

  /** Presses a button. @returns The text of the file that it saves. */
  async download(button: string): Promise<string> {
    const [download] = await Promise.all([
      this.page.waitForEvent("download"),
      this.submit(button),
    ]);
    return await Deno.readTextFile(await download.path());
  }

  /** Follows links, one after the other. */
  async follow(...names: string[]): Promise<void> {
    for (const name of names) {
      await this.page.getByRole("link", { name, exact: true }).first().click();
    }
  }

  /** Fills fields by their labels, and presses a button. */
  async submit(
    name: string,
    fields: Record<string, string> = {},
  ): Promise<void> {
    for (const [label, text] of Object.entries(fields)) {
      await this.field(label).fill(text);
    }
    await this.page.getByRole("button", { name, exact: true }).click();
  }

  field(label: string): Locator {
    return this.page.getByLabel(label, { exact: true });
  }

  /** Waits until a card shows all the given texts. */
  async sees(card: string, ...texts: (string | RegExp)[]): Promise<void> {
    for (const hasText of texts) {
      await this.card(card).filter({ hasText }).waitFor();
    }
  }

  /** Repeats a write until a card shows its text: a live view starts at a moment that the page does not show. */
  async repeatsUntil(
    card: string,
    hasText: string,
    write: () => Promise<unknown>,
  ): Promise<void> {
    const found = this.card(card).getByRole("cell", { name: hasText }).first();
    for (let left = 100; left > 0 && await found.count() === 0; left--) {
      await write();
      await found.waitFor({ timeout: 500 }).catch(() => {});
    }
    await found.waitFor();
  }

  async picture(name: string): Promise<void> {
    if (this.pictures === "") return;
    await this.page.screenshot({
      path: `${this.pictures}/${name}.png`,
      fullPage: true,
    });
  }
}
