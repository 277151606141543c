import { deepEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import {
  HAS_PSEUDO_TERMINAL,
  runOnTerminal,
} from "../../../testing/pseudo_terminal.ts";
import type { Caller } from "../host.ts";

const LINES: { readonly [line: string]: Caller } = {
  "./kq": "person",
  "./kq </dev/null 2>&1 | cat": "person",
  "echo $(./kq)": "person",
  "echo $(./kq | cat)": "person",
  "for topic in a; do ./kq; done | cat": "person",
  "timeout 60 ./kq | cat": "person",
  "bash -c './kq | cat'": "script",
  "echo $(bash -c './kq | cat')": "script",
  "echo './kq | cat' | bash": "script",
  "bash -c 'set -m; ./kq | cat'": "script",
  "timeout 60 sh -c './kq | cat'": "script",
  "setsid --wait ./kq": "script",
  "bash -c 'timeout 60 ./kq | cat'": "background",
  "echo $(bash -c 'timeout 60 ./kq | cat')": "background",
  ...existsSync("/bin/ps") && {
    "./kq callerByPs | cat": "person",
    "echo $(./kq callerByPs)": "person",
    "echo $(./kq callerByPs | cat)": "person",
    "timeout 60 ./kq callerByPs | cat": "person",
    "echo $(bash -c './kq callerByPs | cat')": "script",
    "bash <<<'./kq callerByPs'": "script",
    "bash -c 'timeout 60 ./kq callerByPs | cat'": "background",
    "bash -c './kq callerByPs | cat'": "script",
  },
};

for (
  const shell of [
    "/bin/bash --norc -i",
    "/bin/bash --init-file /dev/null",
    "/bin/zsh -f -i",
  ]
) {
  Deno.test(
    `a line that is typed into ${shell} differs from the same line in a script`,
    {
      ignore: !HAS_PSEUDO_TERMINAL || !existsSync(shell.split(" ")[0]),
    },
    async () => {
      const cwd = Deno.makeTempDirSync();
      try {
        Deno.writeTextFileSync(
          `${cwd}/kq.js`,
          `import * as ways from "${import.meta.resolve("./caller.ts")}";
        Deno.writeTextFileSync("callers", ways[Deno.args[0] ?? "findCaller"]() + " ", { append: true });`,
        );
        Deno.writeTextFileSync(
          `${cwd}/kq`,
          '#!/bin/sh\nexec "$DENO" run -A --no-config kq.js "$@"\n',
          { mode: 0o700 },
        );
        const lines = Object.keys(LINES);
        const env = { DENO: Deno.execPath(), HISTFILE: "" };
        await runOnTerminal(shell, { cwd, env }, `${lines.join("; ")}; exit\n`);
        const callers = Deno.readTextFileSync(`${cwd}/callers`).split(" ");
        deepEqual(
          Object.fromEntries(
            lines.map((line, index) => [line, callers[index]]),
          ),
          LINES,
        );
      } finally {
        Deno.removeSync(cwd, { recursive: true });
      }
    },
  );
}
