import { deepEqual, ok } from "node:assert/strict";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { SimRandom } from "../../../testing/sim/random.ts";
import {
  appendExtent,
  extentsOf,
  extentsUpTo,
  lastExtent,
  replaceExtents,
  withoutExtentsBefore,
} from "./extent_index.ts";
import type { Extent, IndexEntry, IndexPage } from "./manifest.ts";

Deno.test("an index stays small, and equals a list through appends, replacements and truncations", async () => {
  const random = new SimRandom(1), stored: string[] = [];
  const blob = { pack: "", position: -1, sizeBytes: 0, crc: 0 };
  const writeBlob = (bytes: Uint8Array) => ({
    ...blob,
    position: stored.push(decodeUtf8(bytes)) - 1,
  });
  const pages = {
    readPage: (page: IndexPage) =>
      Promise.resolve(JSON.parse(stored[page.blob.position])),
  };
  let index: IndexEntry[] = [], list: Extent[] = [], endOffset = 0;
  for (let round = 0; round < 10; round++) {
    for (let count = random.below(600); count >= 0; count--) {
      const extent: Extent = {
        level: 0,
        blob,
        baseOffset: endOffset,
        endOffset: endOffset += 1 + random.below(3),
        dataBytes: 1,
        maxTimestampMs: 0,
        lastChecksum: null,
        open: [],
        aborted: [],
      };
      list.push(extent);
      appendExtent(index, extent, writeBlob);
    }
    const at = random.below(list.length - 2), pageCount = stored.length;
    const [changed, dropped] = list.slice(at),
      smaller = { ...changed, dataBytes: 0 };
    list.splice(at, 2, smaller);
    index = await replaceExtents(pages, index, {
      isWanted: ({ baseOffset, endOffset }) =>
        baseOffset < dropped.endOffset && endOffset > changed.baseOffset,
      replace: ({ baseOffset }) =>
        Promise.resolve(baseOffset === changed.baseOffset ? smaller : null),
      writeBlob,
    });
    ok(stored.length - pageCount <= 6, "only the pages above them are written");
    if (random.chance(0.5)) {
      const start = list[0].baseOffset + random.below(300);
      list = list.filter((each) => each.endOffset > start);
      index = await withoutExtentsBefore(pages, index, start);
    } else {
      endOffset -= random.below(300);
      list = list.filter((each) => each.endOffset <= endOffset);
      index = await extentsUpTo(pages, index, endOffset);
    }
    deepEqual(await Array.fromAsync(extentsOf(pages, index, () => true)), list);
    deepEqual(lastExtent(index), list.at(-1));
    ok(
      index.length < 120,
      `${index.length} entries for ${list.length} extents`,
    );
  }
});
