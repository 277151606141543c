// Rows of the table of releases: stream applications and SQL.

import { match, strictEqual } from "node:assert/strict";
import { freePorts } from "../../../core/testing/free_ports.ts";
import type { CommandScene } from "./release_commands.ts";
import type { ReleaseRow } from "./release_rows.ts";

/** The default needs Kafka 2.5. */
const AT_LEAST_ONCE = "processing.guarantee=at_least_once";

/** Counts the words of `lines`, until its store shows them. */
function counting(scene: CommandScene, id: string, ...settings: string[]) {
  const overrides = [
    `application.id=${id}`,
    `state.dir=${scene.work}/state`,
    "commit.interval.ms=100",
    ...settings,
  ].flatMap((each) => ["--override", each]);
  const run = ["streams", "run", "examples/word_count.ts", ...overrides];
  return scene.serving(run, async () => {
    match(await scene.kq(["streams", "state", id, "counts", "b"]), /\b2$/m);
    match(await scene.kq(["streams", "status", id]), /^0_0 /m);
  });
}

/** Has an SQL server run statements, and checks that their result reaches a topic. */
function querying(scene: CommandScene): Promise<void> {
  const address = `127.0.0.1:${freePorts()}`;
  const ksql = "CREATE STREAM IF NOT EXISTS sales (region STRING, n INT) " +
    "WITH (kafka_topic = 'sales', value_format = 'JSON');" +
    "CREATE STREAM IF NOT EXISTS large AS SELECT n FROM sales WHERE n > 2;";
  return scene.serving([
    ...["sql", "server", "--listen", address],
    ...["--state-dir", `${scene.work}/sql`],
    ...["--set", AT_LEAST_ONCE],
  ], async () => {
    const response = await fetch(`http://${address}/ksql`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ ksql }),
    });
    strictEqual(response.status, 200, await response.text());
    const read = await scene.kq(["consume", "LARGE", "--until-end"]);
    strictEqual(read, '{"N":4}\n');
  });
}

export const applicationRows: readonly ReleaseRow[] = [
  {
    feature: "streams run; state; status; reset",
    since: "0.11",
    run: async (scene) => {
      await scene.kq(["produce", "lines"], "a b\nb\n");
      await counting(scene, "words", AT_LEAST_ONCE);
      await scene.kq(["streams", "reset", "words", "--execute", "--live"]);
      await scene.kq(["wait", "topic", "words-counts-changelog", "--deleted"]);
    },
  },
  {
    feature: "streams run, exactly_once_v2",
    since: "2.5",
    run: (scene) => counting(scene, "once"),
  },
  {
    feature: "sql",
    run: async (scene) => {
      const sales = '{"region":"eu","n":1}\n{"region":"eu","n":4}\n';
      await scene.kq(["produce", "sales"], sales);
      const query = "select region, sum(n) from sales group by region";
      const got = await scene.kq(["sql", query, "--until-end", "-o", "csv"]);
      match(got, /^eu,5\r?$/m);
    },
  },
  { feature: "sql server", since: "0.11", run: querying },
];
