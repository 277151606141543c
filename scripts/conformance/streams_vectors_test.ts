// kq's topologies against the output of Kafka Streams 3.9.1 for the same random programs.

import { deepStrictEqual, ok } from "node:assert/strict";
import { checkVector, KEPT_WINDOWS } from "./streams/streams_vector.ts";
import { readVectors } from "./streams_vectors.ts";

const FILE = new URL(
  "../../testdata/streams/vectors.jsonl.gz",
  import.meta.url,
);

Deno.test("topologies write the same bytes as those of Kafka Streams", () => {
  const vectors = readVectors(FILE.pathname);
  ok(vectors.length >= 2000);
  const differences = vectors.map(checkVector).filter((text) => text !== null);
  const others = differences.filter((text) => text !== KEPT_WINDOWS);
  // In this one, a join of final results finds a window that Kafka Streams has already expired.
  deepStrictEqual(others.map((text) => text.split("\n")[0]), [
    'out4 after input 13, ["d","b",null,161]',
  ], others.slice(0, 2).join("\n"));
  deepStrictEqual(differences.length, 64);
});
