import { deepEqual } from "node:assert/strict";
import { nodeDatabases } from "./databases.ts";

Deno.test("the last change of a key in one write wins", () => {
  const directory = Deno.makeTempDirSync();
  const database = nodeDatabases().open(`${directory}/test.db`);
  try {
    const [a, b, one, two] = [0, 1, 2, 3].map((byte) => Uint8Array.of(byte));
    database.write("t", [[a, one], [b, one], [a, null], [b, null], [b, two]]);
    deepEqual([database.get("t", a), database.get("t", b)], [null, two]);
  } finally {
    database.close();
    Deno.removeSync(directory, { recursive: true });
  }
});
