import { deepStrictEqual, ok, rejects, strictEqual } from "node:assert/strict";
import { bytesEqual } from "../../base/bytes.ts";
import { denoHost } from "../deno_host.ts";
import type { Connection } from "../host.ts";

const { net, disk } = denoHost();
const canSend = Deno.build.os === "linux";

const FILE_BYTES = 9_000_000;
const content = new Uint8Array(FILE_BYTES).map((_, i) => i * 7 + (i >> 8));
const head = Uint8Array.of(1, 2, 3);
const tail = Uint8Array.of(4, 5);

/** Both ends of a connection, and a file with `content`. */
async function withFile(
  run: (server: Connection, client: Connection, path: string) => Promise<void>,
): Promise<void> {
  const path = await Deno.makeTempFile();
  await Deno.writeFile(path, content);
  const accepted = Promise.withResolvers<Connection>();
  const listener = await net.listen(
    { host: "127.0.0.1", port: 0 },
    accepted.resolve,
  );
  const client = await net.connect({
    host: "127.0.0.1",
    port: listener.address.port,
  });
  const server = await accepted.promise;
  try {
    await run(server, client, path);
  } finally {
    server.close();
    client.close();
    listener.close();
    await Deno.remove(path);
  }
}

async function readAll(connection: Connection): Promise<Uint8Array> {
  const all = new Uint8Array(2 * FILE_BYTES);
  let count = 0;
  for (;;) {
    const read = await connection.read(all.subarray(count));
    if (read === null) return all.subarray(0, count);
    count += read;
  }
}

Deno.test({
  name:
    "pieces and parts of files arrive whole and in order, past a full socket",
  ignore: !canSend,
  fn: () =>
    withFile(async (server, client, path) => {
      const sizeBytes = FILE_BYTES - 1000;
      const sending = server.writePieces!([
        head,
        { path, position: 1000, sizeBytes },
        tail,
        { path, position: 0, sizeBytes: 10 },
      ]).then(() => server.close());
      const came = await readAll(client);
      await sending;
      const expected = [
        head,
        content.subarray(1000),
        tail,
        content.subarray(0, 10),
      ];
      strictEqual(
        came.length,
        expected.reduce((sum, { length }) => sum + length, 0),
      );
      let at = 0;
      for (const piece of expected) {
        const part = came.subarray(at, at += piece.length);
        strictEqual(part.findIndex((byte, i) => byte !== piece[i]), -1);
      }
    }),
});

Deno.test({
  name: "a file that ends too early, or is gone, is an error",
  ignore: !canSend,
  fn: () =>
    withFile(async (server, client, path) => {
      const reading = readAll(client);
      const beyond = { path, position: FILE_BYTES - 5, sizeBytes: 6 };
      await rejects(server.writePieces!([beyond]), { name: "HostError" });
      const gone = { path: `${path}-gone`, position: 0, sizeBytes: 6 };
      await rejects(server.writePieces!([gone]), { kind: "notFound" });
      server.close();
      deepStrictEqual(await reading, content.subarray(-5));
    }),
});

Deno.test({
  name: "a connection that ends while a file is sent ends the sending",
  ignore: !canSend,
  fn: () =>
    withFile(async (server, client, path) => {
      const whole = { path, position: 0, sizeBytes: FILE_BYTES };
      const sending = server.writePieces!([whole, whole, whole]);
      ok(await client.read(new Uint8Array(10)) !== null);
      client.close();
      await rejects(sending, { name: "HostError" });
      server.close();
      await rejects(server.writePieces!([whole]), { kind: "closed" });
    }),
});

Deno.test({
  name: "what has left the page cache arrives whole",
  ignore: !canSend,
  fn: () =>
    withFile(async (server, client, path) => {
      const file = disk.open(path, "write");
      await file.sync();
      file.close();
      await disk.uncache!(path, FILE_BYTES);
      await disk.uncache!(`${path}-gone`, FILE_BYTES);
      const sizeBytes = FILE_BYTES / 9;
      const sending = server.writePieces!(
        Array.from(
          { length: 9 },
          (_, i) => ({
            path,
            position: i * sizeBytes,
            sizeBytes,
            isReadOnce: true,
          }),
        ),
      ).then(() => server.close());
      ok(bytesEqual(await readAll(client), content));
      await sending;
    }),
});
