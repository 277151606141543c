// Runs one step of a browser test.

import { deepEqual, equal } from "node:assert/strict";
import type { Tab } from "./browser.ts";

/** Fails if the page has had an error, and prints its text after a failure. */
export async function step(
  name: string,
  tab: Tab,
  run: () => Promise<void>,
): Promise<void> {
  const startMs = performance.now();
  try {
    await run();
    deepEqual(tab.faults, []);
    equal(await tab.page.locator("b").count(), 0, "A name has become markup");
  } catch (error) {
    console.error(await tab.page.innerText("body"), tab.faults);
    throw error;
  }
  console.log(`ok ${name} (${Math.round(performance.now() - startMs)} ms)`);
}
