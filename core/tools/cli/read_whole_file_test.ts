import { strictEqual } from "node:assert/strict";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { denoHost } from "../../platform/host/deno_host.ts";
import { readWholeFile } from "./read_whole_file.ts";

Deno.test("readWholeFile() gets the new content of a named pipe", async () => {
  const directory = Deno.makeTempDirSync();
  using stack = new DisposableStack();
  stack.defer(() => Deno.removeSync(directory, { recursive: true }));
  const path = `${directory}/pipe`;
  new Deno.Command("mkfifo", { args: [path] }).outputSync();
  for (const text of ["old", "new"]) {
    await using _writer = new Deno.Command("sh", {
      args: ["-c", 'printf "$1" >"$0"', path, text],
    }).spawn();
    strictEqual(decodeUtf8(readWholeFile(denoHost(), path)), text);
  }
});
