// The largest files that kq apply and kq backup read, and the most costly small ones.

import { concatBytes, encodeUtf8 } from "../../../core/platform/base/bytes.ts";
import { crc32c } from "../../../core/platform/base/crc32c.ts";
import { MIB } from "../../../core/platform/base/units.ts";
import { compress } from "../../../core/platform/compress/codecs.ts";

function lines(count: number, line: (index: number) => string): string {
  return Array.from({ length: count }, (_, i) => `${line(i)}\n`).join("");
}

/** Each ends with an error, so that all of it is read, and no cluster is needed. */
export const APPLY_FILES: Readonly<Record<string, () => string>> = {
  "10,000 topics with 15 settings": () =>
    "topics:\n" + Array.from(
      { length: 10_000 },
      (_, i) =>
        `  - name: topic-${i}\n    partitions: 3\n    replicationFactor: 3\n    config:\n${
          lines(15, (n) => `      setting.${n}: 60000`)
        }`,
    ).join("") + "  - name: topic-0\n",
  "most entries and tokens": () =>
    `topics:\n${lines(249_990, (n) => `  k${n}: &a${n} v`)}`,
  "most mistakes": () => `topics: [${"'a' ".repeat(499_990)}]`,
  "8 MiB of values": () => `topics: [${"a,".repeat(4 * MIB - 10)}]`,
  "nested merges": () =>
    "topics:\n  - { name: t0, config: &c0 { retention.ms: 1 } }\n" + Array.from(
      { length: 7 },
      (_, i) =>
        `  - { name: t${i + 1}, config: &c${i + 1} { <<: [${
          Array(30).fill(`*c${i}`)
        }] } }\n`,
    ).join("") + "  - name: t0\n",
};

/** The JSON of a manifest, before compression. */
export const MANIFESTS: Readonly<Record<string, () => string>> = {
  "most values": () => `{"topics":[${"{},".repeat(990_000)}{}]}`,
  "longest text": () => `{"topics":"${"x".repeat(32 * MIB - 20)}"}`,
};

/** A manifest as a repository stores it. */
export function packedManifest(json: string): Uint8Array {
  const body = compress("gzip", encodeUtf8(json), { level: 1 });
  const checksum = (crc32c(body) >>> 0).toString(16).padStart(8, "0");
  return concatBytes([encodeUtf8(`kq-backup 1 plain ${checksum}\n`), body]);
}
