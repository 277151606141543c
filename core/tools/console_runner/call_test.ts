import { deepEqual, equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { commands } from "../../../commands/mod.ts";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { parseArgs } from "../cli/args/parse_args.ts";
import { ALLOWED_CALLS } from "../../broker/features/console/allowed_calls.ts";
import { commandLine, wordsOf } from "../../platform/base/command_call.ts";
import { UNSEEN } from "../../platform/base/escapes.ts";

const TEXT = fc.array(fc.constantFrom(..."-b=aä '\"\\$*~;\n\x1b\u202e"), {
  minLength: 1,
}).map((parts) => parts.join(""));

const load = async (name: string) =>
  (await commands.find((each) => each.name === name)!.load()).default;

Deno.test("allowed flags have the kind that their commands accept", async () => {
  for (const [name, { switches = [], values = [] }] of ALLOWED_CALLS) {
    const { flags } = await load(name);
    for (const flag of [...switches, ...values]) {
      equal(
        flags[flag].kind === "switch",
        switches.includes(flag),
        `${name} --${flag}`,
      );
    }
  }
});

Deno.test("no text in a call is parsed as a flag", async () => {
  const consume = await load("consume");
  await fc.assert(
    fc.property(TEXT, fc.array(TEXT, { minLength: 1 }), (grep, args) => {
      const parsed = parseArgs(
        wordsOf({ command: "consume", args, flags: { grep } }),
        consume.flags,
        consume.args,
      );
      deepEqual([parsed.args, parsed.flags.grep], [args, [grep]]);
    }),
    { numRuns: 500 },
  );
});

Deno.test("a shell splits the displayed line into the same words", async () => {
  const call = {
    command: "consume",
    args: await fc.sample(TEXT, { numRuns: 300 }),
  };
  const line = commandLine(call);
  ok(line.search(UNSEEN) < 0);
  const { stdout } = await new Deno.Command("bash", {
    args: ["-c", `kq() { printf '%s\\0' "$@"; }; ${line}`],
  }).output();
  deepEqual(decodeUtf8(stdout).split("\0"), ["consume", ...wordsOf(call), ""]);
});
