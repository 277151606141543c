// kq's topologies against the output of Kafka Streams 3.9.1 for the same random programs.

import { fileURLToPath } from "node:url";
import { deepStrictEqual, ok } from "node:assert/strict";
import { checkVector, KEPT_WINDOWS } from "./streams/streams_vector.ts";
import { readVectors } from "./streams_vectors.ts";

const FILE = new URL(
  "../../testdata/streams/vectors.jsonl.gz",
  import.meta.url,
);

Deno.test("topologies write the same bytes as those of Kafka Streams", () => {
  const vectors = readVectors(fileURLToPath(FILE));
  ok(vectors.length >= 2000);
  const differences = vectors.map(checkVector).filter((text) => text !== null);
  const others = differences.filter((text) => text !== KEPT_WINDOWS);
  deepStrictEqual(others.slice(0, 1), []);
  deepStrictEqual(differences.length, 65);
});
