// Producing records from text files as editors and other programs save them.

import { equal, match } from "node:assert/strict";
import {
  startTestBroker,
  type TestBroker,
} from "../../core/testing/fixtures/command_world.ts";

async function withTopic(
  use: (broker: TestBroker, directory: string) => Promise<void>,
): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "kq-text-" });
  const broker = await startTestBroker(`${directory}/data`);
  try {
    await broker.kq(["topic", "create", "t", "-p", "1"]);
    await use(broker, directory);
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("produce accepts Windows text files, and with --exact keeps lines unchanged", () =>
  withTopic(async (broker) => {
    const windows = "\ufeffanna:Paris\r\nbert:\r\n";
    const cases: [flags: string[], stdin: string, records: string][] = [
      [["-k", ":", "-Z"], windows, '"anna"="Paris" "bert"=null '],
      [["-k", ":", "-Z"], "anna:Paris", '"anna"="Paris" '],
      [
        ["-k", ":", "-Z", "--exact"],
        windows,
        '"\ufeffanna"="Paris\\r" "bert"="\\r" ',
      ],
      [["-f", "%k:%v\\n"], "a:b\rc\r\n", '"a"="b\\rc" '],
      [["-f", "%k:%v\\r\\n"], "a:b\r\nc:d\r\n", '"a"="b" "c"="d" '],
      [["-f", "%V{big32}%v"], "\0\0\0\u0003a\r\n", 'null="a\\r\\n" '],
      [["-i", "ndjson"], '\ufeff{"value":"a\\r"}\r\n', 'null="a\\r" '],
    ];
    let offset = 0;
    for (const [flags, stdin, records] of cases) {
      const sent = await broker.kq(["produce", "t", ...flags], { stdin });
      equal(sent.exitCode, 0, sent.stderr);
      const read = await broker.kq([
        ...["consume", "t", "-s", `${offset}`, "--until-end"],
        ...["-f", "%k{json}=%v{json} "],
      ]);
      equal(read.stdout, records);
      offset += records.trim().split(" ").length;
    }
  }));

Deno.test("produce reports the file and line of invalid input", () =>
  withTopic(async (broker, directory) => {
    const path = `${directory}/lines`;
    const long = "x".repeat(400_000);
    const limit = ["-X", "max.request.size=100000"];
    const cases: [flags: string[], text: string, said: RegExp][] = [
      [
        limit,
        `a\n${long}\n`,
        /lines: line 2: has no terminator after 165536 bytes/,
      ],
      [
        [...limit, "-f", "%k:%v;"],
        `a:b;${long}`,
        /lines: record 2: has no terminator after 165536 bytes, so it is/,
      ],
      [
        limit,
        `a\n${long.slice(0, 120_000)}\n`,
        /lines: line 2: A record of up/,
      ],
      [["-i", "ndjson"], '{"value":1', /lines: line 1: is not valid JSON/],
      [["-k", ":"], "a:b\nc\n", /lines: line 2: /],
    ];
    for (const [flags, text, said] of cases) {
      await Deno.writeTextFile(path, text);
      const { exitCode, stderr } = await broker.kq(
        ["produce", "t", path, ...flags],
      );
      equal(exitCode, 1, stderr);
      match(stderr, said);
    }
    const missing = await broker.kq(["produce", "t", path, `${path}-2`]);
    match(
      missing.stderr,
      /^kq produce: Cannot open "[^"]*lines-2": no such file/,
    );
  }));
