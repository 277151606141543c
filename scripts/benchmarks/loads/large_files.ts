// The largest files that kq apply and kq backup read, and the most costly small ones.

import { encodeUtf8 } from "../../../core/platform/base/bytes.ts";
import { MIB } from "../../../core/platform/base/units.ts";
import { compress } from "../../../core/platform/compress/codecs.ts";

/** Each ends with an error, so that all of it is read, and no cluster is needed. */
export const APPLY_FILES: Readonly<Record<string, () => string>> = {
  "10,000 topics": () =>
    "topics:\n" + Array.from(
      { length: 10_000 },
      (_, i) =>
        `  - name: topic-${i}\n    partitions: 3\n    config:\n      retention.ms: 60000\n`,
    ).join("") + "  - name: topic-0\n",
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
  "longest text": () => `{"topics":"${"x".repeat(32 * MIB)}"}`,
};

export function packedManifest(json: string): Uint8Array {
  return compress("gzip", encodeUtf8(json), { level: 1 });
}
