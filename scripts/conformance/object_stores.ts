// Checks kq's S3 client against real servers, MinIO and Garage, which micromamba installs.
//
// usage: scripts/deno run -A scripts/conformance/object_stores.ts [minio] [garage]

import assert from "node:assert/strict";
import { mapConcurrently } from "../../core/platform/base/concurrency.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { S3Store } from "../../core/platform/objects/s3_store.ts";
import { checkObjectStore } from "../../core/testing/object_store_suite.ts";
import {
  type ObjectServer,
  startGarage,
  startMinio,
} from "../harness/object_servers.ts";

const SERVERS: Record<string, typeof startMinio> = {
  minio: startMinio,
  garage: startGarage,
};

/** More than one page of a listing. */
const MANY = 1010;

async function checkPaging(server: ObjectServer): Promise<void> {
  const store = await server.open("paged");
  const names = Array.from({ length: MANY }, (_, i) => `${10_000 + i}`);
  await mapConcurrently(
    names,
    8,
    (name) => store.put(`${name}/x`, new Uint8Array(1)),
  );
  assert.deepEqual(await store.listFolders(""), names);
  assert.equal((await Array.fromAsync(store.list(""))).length, MANY);
  store.close();
}

async function checkErrors(server: ObjectServer): Promise<void> {
  const expectError = async (url: string, env: object, kind: string) => {
    const variables: Record<string, string> = { ...server.env, ...env };
    const store = new S3Store(url, {
      host: denoHost(),
      env: (name) => variables[name],
    });
    await assert.rejects(store.get("key"), { kind });
    await assert.rejects(store.stat("key"), { kind });
    await assert.rejects(store.put("key", new Uint8Array(100)), { kind });
    await assert.rejects(store.put("key", new Uint8Array(8_000_000)), { kind });
    store.close();
  };
  const url = server.url("errors");
  await expectError(url, { AWS_SECRET_ACCESS_KEY: "wrong" }, "denied");
  await expectError(url.replace("//bucket", "//missing"), {}, "misconfigured");
}

for (const name of Deno.args.length > 0 ? Deno.args : Object.keys(SERVERS)) {
  assert.ok(name in SERVERS, `Unknown server "${name}"; use minio or garage`);
  const directory = await Deno.makeTempDir({ prefix: "kq-objects-" });
  try {
    await using server = await SERVERS[name](directory);
    await checkObjectStore(await server.open("some/prefix"));
    await checkPaging(server);
    await checkErrors(server);
    console.log(`${name}: ok`);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
