import { deepStrictEqual, equal, throws } from "node:assert/strict";
import { fileSystemSpace, spaceOfStatfs } from "./posix.ts";

Deno.test("the limit of open files is raised to the hard limit", {
  ignore: Deno.build.os !== "linux",
}, async () => {
  // `deno run` has raised it already, so the child lowers it first.
  const program = `
    import { openFilesLimit, raiseOpenFilesLimit } from "${
    import.meta.resolve("./posix.ts")
  }";
    new Deno.Command("prlimit", { args: ["--nofile=256:900", "--pid=" + Deno.pid] }).outputSync();
    const before = openFilesLimit();
    raiseOpenFilesLimit();
    console.log(before + " " + openFilesLimit());`;
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", program],
  }).output();
  equal(new TextDecoder().decode(stdout), "256 900\n");
});

Deno.test("a file system has the size that df reports", () => {
  const { stdout } = new Deno.Command("df", { args: ["-Pk", "."] })
    .outputSync();
  const [, sizeKib] = / (\d+) +\d+ +\d+ +\d+%/.exec(
    new TextDecoder().decode(stdout),
  )!;
  equal(Math.ceil(fileSystemSpace(".").totalBytes / 1024), Number(sizeKib));
  throws(() => fileSystemSpace("/no/such/folder"), { code: "ENOENT" });
});

Deno.test("space is counted in fragments, not in the transfer size", () => {
  const virtiofs = [0, 2 ** 20, 1000, 600, 500, 0, 0, 0, 255, 4096];
  deepStrictEqual(spaceOfStatfs(BigUint64Array.from(virtiofs, BigInt)), {
    totalBytes: 4_096_000,
    freeBytes: 2_048_000,
  });
});
