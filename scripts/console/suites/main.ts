// See scripts/console/suite.

import { startBrowser, Tab } from "../browser.ts";
import { checkButtons } from "../buttons.ts";
import { step } from "../step.ts";
import { changes } from "./changes.ts";
import { controls } from "./controls.ts";
import type { Suite } from "./scene.ts";
import { searches } from "./searches.ts";
import { kafka, setups } from "./setups.ts";
import { site } from "./site.ts";

const SUITES: Readonly<Record<string, Suite>> = {
  changes,
  controls,
  searches,
  site,
  setups,
  kafka,
};
const SELECTED = new RegExp(Deno.env.get("KQ_STEPS") ?? "");

const [name, executable, pictures] = Deno.args;

await using ending = new AsyncDisposableStack();
const folder = await Deno.makeTempDir({ prefix: "kq-console-" });
ending.defer(() => Deno.remove(folder, { recursive: true }));
const browser = await startBrowser();
ending.defer(() => browser.close());
const [tab, other] = [
  await Tab.open(browser, pictures),
  await Tab.open(browser, pictures),
];
await SUITES[name]({
  executable,
  folder,
  ending,
  tab,
  other,
  steps: async (scene, steps) => {
    for (const each of steps.filter(({ name }) => SELECTED.test(name))) {
      // The later steps have topics of their own, so one run reports all failures.
      await step(each.name, tab, () => each(scene)).catch(async (error) => {
        console.error(await other.page.innerText("body"));
        console.error(`FAILED ${each.name}`, error);
        Deno.exitCode = 1;
      });
    }
  },
});
if (!Deno.env.has("KQ_STEPS")) checkButtons(name);
