import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { DenoDisk } from "../deno/disk.ts";
import { linux } from "./libc.ts";
import {
  closeDescriptor,
  openSecondDescriptor,
  readAtPosition,
  secondDescriptorsMax,
} from "./positional_io.ts";
import { openFilesLimit } from "./posix.ts";

const isUnsupported = linux() === null ||
  secondDescriptorsMax(openFilesLimit() ?? 0) === 0;

Deno.test("many reads open a second descriptor, unless the file is read-only", {
  ignore: isUnsupported,
}, () => {
  const path = Deno.realPathSync(Deno.makeTempFileSync());
  Deno.writeFileSync(path, Uint8Array.of(7));
  const openCount = (): number =>
    [...Deno.readDirSync("/proc/self/fd")].filter(({ name }) => {
      try {
        return Deno.readLinkSync(`/proc/self/fd/${name}`) === path;
      } catch {
        return false; // The listing's own descriptor is closed by now.
      }
    }).length;
  for (const [mode, expected] of [["read", 1], ["write", 2]] as const) {
    const file = new DenoDisk().open(path, mode);
    for (let i = 0; i < 20; i++) {
      strictEqual(file.readAt(new Uint8Array(1), 0), 1);
    }
    strictEqual(openCount(), expected);
    file.close();
    strictEqual(openCount(), 0);
  }
  Deno.removeSync(path);
});

Deno.test(
  "a second descriptor is never that of a file that has taken over the path",
  { ignore: isUnsupported },
  () => {
    const path = Deno.makeTempFileSync();
    Deno.writeFileSync(path, Uint8Array.of(1, 2, 3));
    using file = Deno.openSync(path);
    const descriptor = openSecondDescriptor(path, file);
    const bytes = new Uint8Array(3);
    strictEqual(readAtPosition(descriptor, bytes, 1), 2);
    deepStrictEqual([...bytes], [2, 3, 0]);
    closeDescriptor(descriptor);
    Deno.removeSync(path);
    strictEqual(openSecondDescriptor(path, file), -1);
    Deno.writeFileSync(path, Uint8Array.of(4));
    strictEqual(openSecondDescriptor(path, file), -1);
    Deno.removeSync(path);
  },
);

Deno.test("writes land at their positions before and after a file gets its second descriptor", () => {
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
