import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { linux } from "./libc.ts";
import {
  isDescriptorOf,
  nextDescriptor,
  readAtPosition,
} from "./positional_read.ts";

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
