import { throws } from "node:assert/strict";
import { rejectUnknownForm, UnknownFormError } from "./read_file.ts";

const BEGINNING = [0x5a, 0x4b, 0x4c, 0x47];

Deno.test("rejectUnknownForm() tells a torn header from an unknown one", () => {
  for (let kept = 0; kept < 2 ** BEGINNING.length; kept++) {
    const torn = BEGINNING.map((byte, at) => kept >> at & 1 ? byte : 0);
    for (let size = 0; size <= torn.length; size++) {
      rejectUnknownForm(new Uint8Array(torn.slice(0, size)), BEGINNING, "log");
    }
    for (let at = 0; at < torn.length; at++) {
      const other = new Uint8Array(torn).with(at, 0x1f);
      throws(
        () => rejectUnknownForm(other, BEGINNING, "log"),
        UnknownFormError,
      );
    }
  }
});
