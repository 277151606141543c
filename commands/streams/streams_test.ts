// An application's lifecycle through the commands: run with hooks and metrics, inspect,
// reset.

import { fileURLToPath } from "node:url";
import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import { freePorts } from "../../core/testing/free_ports.ts";
import { RunningKq } from "../../core/testing/running_kq.ts";
import { createAdmin, createProducer } from "../../library.ts";

const EXAMPLE = fileURLToPath(
  new URL("../../examples/word_count.ts", import.meta.url),
);

Deno.test("an application is run, measured, inspected and reset", async () => {
  const folder = Deno.makeTempDirSync();
  const server = `127.0.0.1:${freePorts()}`;
  const broker = new RunningKq([
    ...["broker", "start", "--override", `listeners=PLAINTEXT://${server}`],
    ...["--override", `log.dirs=${folder}/data`],
    ...["--override", "group.initial.rebalance.delay.ms=0"],
  ]);
  await broker.until(/ready on/);
  const start = (...words: string[]) =>
    new RunningKq(["streams", ...words, "-b", server]);
  const ask = async (line: string, code = 0) => {
    const command = start(...line.split(" "));
    strictEqual(await command.ended(), code, command.output);
    return command.output;
  };
  const admin = createAdmin({ "bootstrap.servers": server });
  const kept = ["counts", "lines", "words-v2-counts-changelog"];
  await admin.createTopics(kept.map((name) => ({ name })));
  await admin.alterGroupOffsets("words-v2", [{
    topic: "lines",
    partition: 0,
    offset: 0,
  }]);
  const producer = createProducer({ "bootstrap.servers": server });
  for (const value of [Uint8Array.of(0xff), "to be or", "not to be"]) {
    await producer.send({ topic: "lines", value });
  }
  await producer.close();

  Deno.writeTextFileSync(
    `${folder}/words.ts`,
    `export { default } from ${JSON.stringify(EXAMPLE)};
    export const config = { "application.id": "words", "state.dir": import.meta.dirname, "processing.guarante": "x" };
    export const hooks = { onBadRecord: () => "skip" };`,
  );
  Deno.writeTextFileSync(
    `${folder}/app.ts`,
    `export { default } from ${JSON.stringify(EXAMPLE)};`,
  );
  match(
    await ask(`run ${folder}/app.ts`, 2),
    /app.ts has no application.id: .*--override application.id=app /,
  );
  const port = freePorts();
  const words = start("run", `${folder}/words.ts`, "--metrics", `${port}`);
  await words.until(/words ready on/);
  const get = async (path: string) =>
    await (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  while (
    !/state_metrics_put_total\{.*"counts"\} 6\n/.test(await get("/metrics"))
  ) await new Promise((done) => setTimeout(done, 50));
  match(
    await get("/metrics"),
    /^kafka_streams_stream_task_metrics_dropped_records_total\{.*task_id="0_0"\} 1$/m,
  );
  strictEqual(await get("/readyz"), "RUNNING\n");
  match(await ask("reset words --execute", 1), /stop its instances/);
  strictEqual(await words.stop(), 0);
  match(words.output, /is ignored, did you mean "processing.guarantee"/);
  match(words.output, /skipped a bad record \(1 so far\): .*lines-0, offset 0/);

  match(await ask("state words counts be"), /be\s+2/);
  const plan = await ask(
    "reset words --shift-by -1 --intermediate-topics counts --execute",
  );
  match(plan, /words\s+lines\s+0\s+3\s+2\s/);
  match(plan, /words\s+counts\s+0\s+\S*\s+[4-6]\s/);
  deepStrictEqual(
    (await admin.listTopics()).map(({ name }) => name).sort(),
    kept,
  );
  admin.close();
  await broker.stop();
  Deno.removeSync(folder, { recursive: true });
});
