import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { encodeBase64Url } from "../../base/bytes.ts";
import { DecodeError, Reader } from "../reader.ts";
import { Writer } from "../writer.ts";
import { readUuid, writeUuid } from "./uuids.ts";

Deno.test("ids that differ in any one byte stay distinct, whichever was cached last", () => {
  const ids = Array.from(
    { length: 17 },
    (_, at) => new Uint8Array(16).fill(1, at, at + 1),
  );
  for (const before of ids) {
    for (const id of ids) {
      readUuid(new Reader(before));
      throws(() => readUuid(new Reader(id.subarray(1))), DecodeError);
      const writer = new Writer();
      writeUuid(writer, encodeBase64Url(id), "id");
      deepStrictEqual(writer.written(), id);
      strictEqual(readUuid(new Reader(id)), encodeBase64Url(id));
    }
  }
});
