import { fileURLToPath } from "node:url";
import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { filesOf } from "../harness/files.ts";
import { describeScript } from "./list.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

Deno.test("describeScript() reads a script's own header", () => {
  const shell = "#!/bin/sh\n# Makes a thing: one file.\n#\n" +
    "# usage: scripts/make [--fast]      quickly\nset -eu\n";
  deepStrictEqual(describeScript("scripts/make", shell), {
    path: "scripts/make",
    is: "Makes a thing",
    run: "scripts/make [--fast]   # quickly",
  });
  const module = "// Kills what it finds,\n// at random. Then looks.\n//\n" +
    "// short: scripts/deno run -A scripts/kill.ts --rounds 1\n\nimport x;\n";
  deepStrictEqual(describeScript("scripts/kill.ts", module), {
    path: "scripts/kill.ts",
    is: "Kills what it finds, at random",
    run: "scripts/deno run -A scripts/kill.ts --rounds 1",
  });
  strictEqual(describeScript("a.ts", "// A part of others.\n\nfoo();"), null);
});

Deno.test("every kill run and benchmark documents how to run it", () => {
  // These are processes that other scripts start.
  const parts = [
    "kills/disaster_recovery.ts",
    "kills/remedies/main.ts",
    "kills/transactions/copier.ts",
    "benchmarks/loads/burst_neighbor.ts",
  ];
  let count = 0;
  for (const folder of ["kills", "benchmarks"]) {
    for (const path of filesOf(`${ROOT}scripts/${folder}`)) {
      const name = path.slice(`${ROOT}scripts/`.length);
      const text = Deno.readTextFileSync(path);
      if (!text.includes("Deno.args") || parts.includes(name)) continue;
      count++;
      const command = describeScript(path, text);
      ok(
        command !== null,
        `${name} has no line with "usage:" or "short:" in its header`,
      );
      const [file] = /scripts\/(kills|bench)[\w/.]*/.exec(command.run) ?? [];
      ok(file !== undefined, `${name} does not say how it is run`);
      ok(file === "scripts/bench" || file === `scripts/${name}`, file);
    }
  }
  ok(count >= 18);
});
