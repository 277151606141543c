// Plans in the JSON format of kafka-reassign-partitions: accepted as that tool writes
// them, and rejected with one line that names the partition.

import { deepEqual, equal, throws } from "node:assert/strict";
import { UsageError } from "../cli/usage_error.ts";
import { runCommand } from "../../testing/fixtures/command_world.ts";
import { encodeUtf16 } from "../../testing/encode_utf16.ts";
import {
  formatReassignments,
  parseReassignments,
} from "./reassignment_file.ts";

const PLAN = [
  { topic: "a", partition: 0, replicas: [1, 2], logDirs: [null, "/d"] },
  { topic: "a", partition: 1, replicas: [3], logDirs: [null] },
];
/** As Apache Kafka 3.9.1 writes it, with --generate. */
const GENERATED = `Current partition replica assignment
{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[9],"log_dirs":["any"]}]}

Proposed partition reassignment configuration
{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[1,2],"log_dirs":["any","/d"]},{"topic":"a","partition":1,"replicas":[3],"log_dirs":["any"]}]}
`;
const EXECUTED = `Current partition replica assignment

{"version":1,"partitions":[{"topic":"a","partition":1,"replicas":[3],"log_dirs":["any"]}]}

Save this to use as the --reassignment-json-file option during rollback
`;

Deno.test("plans are read as kq and Apache Kafka write them", () => {
  deepEqual(parseReassignments(formatReassignments(PLAN), "p"), PLAN);
  deepEqual(parseReassignments(GENERATED, "p"), PLAN);
  deepEqual(parseReassignments(GENERATED.replaceAll("\n", "\r\n"), "p"), PLAN);
  deepEqual(parseReassignments(EXECUTED, "p"), [PLAN[1]]);
  const short = '{"partitions":[{"topic":"a","partition":1,"replicas":[3]}]}';
  deepEqual(parseReassignments(short, "p"), [PLAN[1]]);
});

Deno.test("a plan may name a relative entry of log.dirs, as the undo of a drain does", () => {
  const plan = [{ ...PLAN[1], logDirs: ["./data"] }];
  deepEqual(parseReassignments(formatReassignments(plan), "p"), plan);
});

Deno.test("an invalid plan is rejected with the partition's name", () => {
  const one = (fields: string) =>
    `{"version":1,"partitions":[{"topic":"a","partition":0${fields}}]}`;
  const row = '{"topic":"a","partition":0,"replicas":[1]}';
  for (
    const [text, message] of [
      ["", /^p: is not valid JSON: /],
      ["[]", /^p: expected an object in JSON, got \[\]$/],
      ["{}", /^p: partitions: expected a list$/],
      ['{"version":2,"partitions":[]}', /^p: version: expected 1, got 2$/],
      ['{"partitions":[7]}', /^p: partitions\[0\]: expected topic and/],
      ['{"partitions":[{"topic":"a b"}]}', /^p: partitions\[0\]: expected/],
      [one(""), /^p: a-0: replicas: expected broker ids as \[1,2,3\], got/],
      [one(',"replicas":["1"]'), /^p: a-0: replicas: expected broker ids/],
      [
        one(',"replicas":[]'),
        /^p: a-0: replicas: expected at least one broker$/,
      ],
      [
        one(',"replicas":[1,2,1]'),
        /^p: a-0: replicas: broker 1 is there twice in \[1,2,1\]$/,
      ],
      [
        one(',"replicas":[1,2],"log_dirs":["any"]'),
        /^p: a-0: log_dirs: expected a path as in kq log dirs, or "any", for each of 2/,
      ],
      [`{"partitions":[${row},${row}]}`, /^p: a-0 is there twice$/],
    ] as const
  ) {
    throws(
      () => parseReassignments(text, "p"),
      (error) => error instanceof UsageError && message.test(error.message),
      text,
    );
  }
});

Deno.test("plans may have been saved by any editor", async () => {
  const text = '{"partitions":[{"topic":"a","partition":0,"replicas":[]}]}';
  for (const stdin of [`\ufeff${text}\r\n`, encodeUtf16(`\ufeff${text}`)]) {
    const argv = ["reassign", "execute", "-"];
    const { exitCode, stderr } = await runCommand(argv, { stdin });
    equal(exitCode, 2);
    equal(
      stderr,
      "kq reassign execute: standard input: a-0: replicas: expected at least " +
        "one broker (kq reassign execute --help)\n",
    );
  }
});
