import { equal, rejects } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { MIB } from "../../platform/base/units.ts";
import { ByteScanner } from "../cli/formats/byte_scanner.ts";
import { inputLimit } from "./input_limit.ts";

Deno.test("an endless line is read only as far as a valid record could reach", async () => {
  for (
    const [form, text, topicBytes, readMiB] of [
      ["raw", "x", null, 15],
      ["base64", "x", null, 20],
      ["hex", "0", null, 30],
      ["json", "x", null, 20],
      ["json", "\\n".padEnd(50, "x"), null, 20],
      ["json", "\\u0000", null, 90],
      ["json", "\\u0000", 4 * MIB, 24],
      ["json", "\\u0000", 1000, 16],
    ] as const
  ) {
    const chunk = encodeUtf8(text.repeat(10_000));
    let readBytes = 0;
    const read = () => {
      readBytes += chunk.length;
      return Promise.resolve(chunk);
    };
    const limit = inputLimit(
      15 * MIB,
      [form],
      () =>
        Promise.resolve(
          topicBytes === null
            ? null
            : { key: "max.message.bytes", bytes: topicBytes },
        ),
    );
    await rejects(
      new ByteScanner(read, limit).line(),
      topicBytes === null ? /max.request.size/ : /max.message.bytes/,
    );
    equal(
      Math.floor(readBytes / MIB),
      readMiB,
      `${form} ${text} ${topicBytes}`,
    );
  }
});
