// The state directory of a stream application, and the broker that holds its topics.

import { fileURLToPath } from "node:url";
import { startBroker, startService } from "../servers.ts";
import {
  Cli,
  eventually,
  type Scenario,
  type ScenarioRun,
} from "./scenario.ts";

const APPLICATION = fileURLToPath(new URL("./word_count.ts", import.meta.url));
const CHANGELOG = "words-counts-changelog";

export const streams: Scenario = {
  name: "streams",
  title: "a stream application continues from its state directory",

  async write(run) {
    const { address } = await run.own(startBroker(`${run.folder}/broker`));
    const kq = run.cli("-b", address);
    await kq.ok("topic create lines counts --partitions 2");
    await kq.ok("produce lines", "a b a\nc a b\n");
    await startApplication(run, address);
    await eventually(() => latestCounts(kq), { a: "3", b: "2", c: "1" });
  },

  async verify(run) {
    const { address } = await run.own(startBroker(`${run.folder}/broker`));
    const kq = run.cli("-b", address);
    await kq.values("streams state words counts");
    // With an empty changelog, the counts can only come from the state directory.
    await kq.ok(`config set topic ${CHANGELOG} cleanup.policy=delete --yes`);
    await kq.ok(`topic purge ${CHANGELOG} --before latest --yes`);
    await kq.ok(`config set topic ${CHANGELOG} cleanup.policy=compact`);

    const application = await startApplication(run, address);
    await kq.ok("produce lines", "a c d\n");
    await eventually(() => latestCounts(kq), {
      a: "4",
      b: "2",
      c: "2",
      d: "1",
    });
    await kq.ok("wait group words --lag 0 --interval 50ms");
    await kq.fields("streams status words");
    await application.stop();
    await kq.fields("streams reset words");

    await new Cli(run, [APPLICATION]).values("streams describe");
  },
};

function startApplication(run: ScenarioRun, address: string) {
  return run.own(startService([
    ...["streams", "run", APPLICATION, "-b", address],
    ...["--override", `state.dir=${run.folder}/state`],
    ...["--override", "processing.guarantee=exactly_once_v2"],
  ]));
}

/** The last committed count of each word. */
async function latestCounts(kq: Cli): Promise<{ [word: string]: string }> {
  const text = await kq.ok(
    "consume counts --until-end --isolation-level read_committed -f %k=%v\n",
  );
  return Object.fromEntries(
    text.split("\n").filter(Boolean).map((line) => line.split("=")),
  );
}
