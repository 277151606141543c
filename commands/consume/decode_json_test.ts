// Decoding of bytes that begin with the id of a JSON Schema.

import { equal, rejects } from "node:assert/strict";
import { withTerminal } from "../../core/testing/fixtures/sim_terminal.ts";

Deno.test("a binary number is not mistaken for JSON with a schema id", () =>
  withTerminal(async (kq) => {
    await kq("topic create t -p 1");
    await kq("schema register t-value - --type JSON", "{}");
    await kq("produce t", "\0\0\0\0\x01\0\0\0");
    const consume = "consume t --until-end -f %v{hex} --decode";
    equal(await kq(`${consume} auto`), "0000000001000000");
    await rejects(kq(`${consume} value`), /offset 0: it is not valid JSON/);
  }));
