import { deepEqual, equal, ok } from "node:assert/strict";
import { applyPatch } from "../format/json_patch.ts";
import { unpackJson } from "../format/limits.ts";
import { type Manifest, PARTS_MAX } from "../format/manifest.ts";
import { ManifestChain } from "./manifest_chain.ts";

Deno.test("manifests store what is unchanged once, in short chains", () => {
  for (const [intervalMs, partsMax] of [[5000, 32], [200, PARTS_MAX]]) {
    const stored: unknown[] = [];
    const chain = new ManifestChain({
      add: (bytes) => ({
        pack: "p",
        position: stored.push(unpackJson(bytes)) - 1,
        sizeBytes: bytes.length,
        crc: 0,
      }),
    });
    for (let count = 0; count < 720; count++) {
      const manifest: Manifest = {
        clusterId: "unchanged",
        timeMs: 0,
        topics: [],
        offsets: [],
        acls: [],
        quotas: [],
        users: [],
        hasExactOffsets: true,
        warnings: [`${count}`],
      };
      const parts = chain.add(manifest, count * intervalMs);
      ok(parts.length <= partsMax, `${parts.length} parts`);
      deepEqual(
        parts.map(({ position }) => stored[position]).reduce((old, patch) =>
          applyPatch(old, patch)
        ),
        manifest,
      );
    }
    equal(JSON.stringify(stored).split("unchanged").length - 1, 1);
  }
});
