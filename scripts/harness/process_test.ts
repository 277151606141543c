import { strictEqual } from "node:assert/strict";
import { ManagedProcess } from "./process.ts";

Deno.test("a process's output files are readable at once, and keep their earlier content", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const files = { out: `${directory}/out`, err: `${directory}/err` };
    for (const word of ["one", "two"]) {
      const child = new ManagedProcess(["sh", "-c", "echo $WORD"], files, {
        WORD: word,
      });
      strictEqual(Deno.readTextFileSync(files.err), "");
      await child.finished;
    }
    strictEqual(Deno.readTextFileSync(files.out), "one\ntwo\n");
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
