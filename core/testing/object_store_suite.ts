// The behavior that every object store has, as checks that run against any of them.

import assert from "node:assert/strict";
import { bytesEqual, encodeUtf8 } from "../platform/base/bytes.ts";
import type { ObjectStore } from "../platform/objects/object_store.ts";

/** Runs every operation on an empty store, and leaves it empty. */
export async function checkObjectStore(store: ObjectStore): Promise<void> {
  const keysIn = async (folder: string) =>
    (await Array.fromAsync(store.list(folder))).map(({ key }) => key);
  assert.deepEqual(await keysIn(""), []);
  assert.equal(await store.stat("a/b"), null);
  await assert.rejects(store.get("a/b"), { kind: "notFound" });
  await store.delete("a/b");

  const keys = ["a-1", "a/b", "a/c/d+e=f@g", "a/c/empty", "a0/x", "b"];
  for (const key of keys.toReversed()) {
    await store.put(key, encodeUtf8(key.endsWith("empty") ? "" : key));
  }
  assert.deepEqual(await keysIn(""), keys);
  assert.deepEqual(await keysIn("a/"), keys.slice(1, 4));
  assert.deepEqual(await keysIn("none/"), []);
  assert.deepEqual(await store.listFolders(""), ["a", "a0"]);
  assert.deepEqual(await store.listFolders("a/"), ["c"]);
  assert.deepEqual(await store.get(keys[2]), encodeUtf8(keys[2]));
  assert.equal((await store.get("a/c/empty")).length, 0);
  assert.equal(await store.stat("a/c"), null);
  await assert.rejects(store.get("a/c"), { kind: "notFound" });

  const large = Uint8Array.from({ length: 2_500_000 }, (_, i) => i % 251);
  if (store.putParts !== undefined) {
    const ends = [5, 5, 2_200_000, large.length];
    await store.putParts(
      "b",
      ends.map((end, index) => large.subarray(ends[index - 1], end)),
    );
    assert.ok(bytesEqual(await store.get("b"), large));
  }
  await store.put("b", large);
  assert.equal((await store.stat("b"))?.sizeBytes, large.length);
  assert.ok(bytesEqual(await store.get("b"), large));
  for (const position of [0, 1_000_000, large.length - 3, large.length + 1]) {
    assert.deepEqual(
      await store.get("b", { position, sizeBytes: 10 }),
      large.slice(position, position + 10),
    );
  }

  for (const key of ["", "../x", "a//b", "/a", "a/", "a b", "a/./b"]) {
    await assert.rejects(store.get(key), { kind: "misconfigured" });
  }
  for (const key of keys) await store.delete(key);
  assert.deepEqual(await keysIn(""), []);
  assert.deepEqual(await store.listFolders(""), []);
  store.close();
  await assert.rejects(store.get("b"), { kind: "closed" });
}
