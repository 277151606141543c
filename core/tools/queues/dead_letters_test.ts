import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { RedriveProgress } from "./dead_letters.ts";

Deno.test("redrive progress survives a commit, and closes its gaps", () => {
  const written = new RedriveProgress(-1, "");
  for (const [start, end] of [[0, 2], [50, 51], [5, 7], [7, 8]]) {
    written.add(start, end);
  }
  deepEqual([written.offset, written.metadata], [2, "1:3,3,16,1"]);
  const read = new RedriveProgress(written.offset, written.metadata);
  deepEqual([1, 2, 5, 7, 8, 50, 51].map((offset) => read.has(offset)), [
    true,
    false,
    true,
    true,
    false,
    true,
    false,
  ]);
  read.add(0, 50);
  deepEqual([read.offset, read.metadata], [51, ""]);
  throws(() => new RedriveProgress(0, "2:other"), RangeError);
});

Deno.test("redrive progress counts the runs that send dead letters again", () => {
  for (
    const [before, after] of [["", "2:1"], ["1:3,3", "2:1,3,3"], [
      "2:9,3,3",
      "2:10,3,3",
    ]]
  ) {
    const progress = new RedriveProgress(2, before);
    progress.countRepeat();
    equal(progress.metadata, after);
    equal(new RedriveProgress(2, after).has(5), before !== "");
  }
});

Deno.test("redrive progress rejects what does not fit into a commit", () => {
  const progress = new RedriveProgress(0, "");
  let offset = 1;
  while (progress.add(offset, offset + 1)) offset += 2;
  ok(progress.metadata.length <= 4096 && offset > 2000);
  equal(progress.has(offset), false);
  ok(progress.add(0, 1));
});
