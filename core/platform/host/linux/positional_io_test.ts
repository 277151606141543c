import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { DenoDisk } from "../deno/disk.ts";
import { linux } from "./libc.ts";
import {
  isDescriptorOf,
  nextDescriptor,
  readAtPosition,
} from "./positional_io.ts";

Deno.test(
  "a file's descriptor is told from that of another opening of the same file",
  {
    ignore: linux() === null,
  },
  () => {
    const path = Deno.makeTempFileSync();
    Deno.writeFileSync(path, Uint8Array.of(1, 2, 3));
    const open = () => {
      for (;;) {
        const descriptor = nextDescriptor();
        const file = Deno.openSync(path);
        if (isDescriptorOf(descriptor, file)) return { descriptor, file };
        file.close(); // Another thread has opened a file meanwhile.
      }
    };
    const [one, other] = [open(), open()];
    strictEqual(isDescriptorOf(one.descriptor, other.file), false);
    const bytes = new Uint8Array(3);
    strictEqual(readAtPosition(one.descriptor, bytes, 1), 2);
    deepStrictEqual([...bytes], [2, 3, 0]);
    one.file.close();
    other.file.close();
    Deno.removeSync(path);
  },
);

Deno.test("writes land at their positions before and after a file's descriptor is tested", () => {
  const path = Deno.makeTempFileSync();
  const file = new DenoDisk().open(path, "write");
  const expected = Uint8Array.from({ length: 40 }, (_, index) => index);
  for (const at of expected) file.writeAt(expected.subarray(at, at + 1), at);
  strictEqual(file.size(), 40);
  file.truncate(30);
  file.writeAt(expected.fill(99, 25).subarray(25), 25);
  const bytes = new Uint8Array(50);
  strictEqual(file.readAt(bytes, 0), 40);
  file.close();
  deepStrictEqual(bytes.subarray(0, 40), expected);
  deepStrictEqual(Deno.readFileSync(path), expected);
  Deno.removeSync(path);
});

Deno.test("a named pipe, which cannot seek, takes many writes", {
  ignore: linux() === null,
}, () => {
  const directory = Deno.makeTempDirSync();
  const path = `${directory}/pipe`;
  new Deno.Command("mkfifo", { args: [path] }).outputSync();
  const file = new DenoDisk().open(path, "write");
  using reader = Deno.openSync(path);
  for (let at = 0; at < 40; at++) file.writeAt(Uint8Array.of(at), at);
  strictEqual(reader.readSync(new Uint8Array(50)), 40);
  file.close();
  Deno.removeSync(directory, { recursive: true });
});
