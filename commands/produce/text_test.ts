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

Deno.test("a dry run exits with 1 for an oversized record, as the load does", () =>
  withTopic(async (broker, directory) => {
    const path = `${directory}/lines`;
    const cases: [flags: string[], limitBytes: number, valueBytes: number][] = [
      [[], 100_000, 120_000],
      [[], 100_000, 400_000],
      [["-i", "ndjson"], 100_000, 400_000],
      [["-i", "ndjson"], 100_000, 900_000],
      // The topic's limit ends the buffering of these lines early.
      [[], 20_000_000, 19_000_000],
      [[], 20_000_000, 22_000_000],
    ];
    for (const [flags, limitBytes, valueBytes] of cases) {
      await Deno.writeTextFile(
        path,
        `{"value":"${"x".repeat(valueBytes)}"}\n`.repeat(2),
      );
      for (const mode of [["--dry-run"], []]) {
        const { exitCode, stderr } = await broker.kq([
          ...["produce", "t", path, ...mode, ...flags],
          ...["-X", `max.request.size=${limitBytes}`],
        ]);
        equal(exitCode, 1, `${valueBytes} bytes: ${stderr}`);
      }
    }
  }));

Deno.test("a record may be much smaller than its line of JSON", () =>
  withTopic(async (broker, directory) => {
    const path = `${directory}/lines`;
    const headers = Array(60_000).fill({ key: "a", value: "b" });
    await Deno.writeTextFile(path, JSON.stringify({ value: "v", headers }));
    const { exitCode, stderr } = await broker.kq(
      ["produce", "t", path, "-i", "ndjson", "-X", "max.request.size=900000"],
    );
    equal(exitCode, 0, stderr);
  }));
