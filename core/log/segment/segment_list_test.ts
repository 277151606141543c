import { ok, strictEqual } from "node:assert/strict";
import { SimRandom } from "../../testing/sim/random.ts";
import type { Segment } from "./segment.ts";
import { SegmentList } from "./segment_list.ts";

Deno.test("aborted transactions are found after each swap, without a scan of all segments", () => {
  const SEGMENT_COUNT = 200;
  const random = new SimRandom(1);
  const withAborted = new Set<Segment>();
  let readCount = 0;
  const segmentAt = (baseOffset: number): Segment => {
    const segment: Segment = {
      baseOffset,
      get transactions() {
        readCount++;
        return { isEmpty: !withAborted.has(segment) };
      },
    } as Segment;
    if (random.below(2) === 0) withAborted.add(segment);
    return segment;
  };
  const list = new SegmentList();
  while (list.count < SEGMENT_COUNT) list.push(segmentAt(list.count));
  withAborted.add(list.at(SEGMENT_COUNT - 2)!);
  for (let index = 0; index < list.count - 1; index++) {
    const count = Math.min(1 + random.below(4), list.count - 1 - index);
    list.replace(index, count, segmentAt(list.at(index)!.baseOffset));
    for (let offset = 0; offset < SEGMENT_COUNT; offset++) {
      strictEqual(
        list.nextWithAborted(offset),
        list.all().find((each) =>
          each.baseOffset >= offset && withAborted.has(each)
        ),
      );
    }
  }
  ok(readCount < 3 * SEGMENT_COUNT, `${readCount} reads`);
});
