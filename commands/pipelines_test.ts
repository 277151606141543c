// Real pipelines, whose whole process group gets a signal, as from Ctrl-C or a closed terminal.

import { equal, match } from "node:assert/strict";
import { fileURLToPath } from "node:url";
import {
  startTestBroker,
  type TestBroker,
} from "../core/testing/fixtures/command_world.ts";

const KQ = fileURLToPath(new URL("../scripts/kq", import.meta.url));
const EXIT_CODES = { HUP: 129, INT: 130, TERM: 143 } as const;
/** Runs a script in a process group of its own. */
type Shell = (script: string) => Promise<string>;

/** Writes more than a pipe holds, so that kq is reading when the writer signals its own group. */
function interruptedWriter(text: string, signal: string): string {
  return `{ printf '${text}%200000s' ''; kill -${signal} 0; }`;
}

async function withShell(
  test: (shell: Shell, broker: TestBroker) => Promise<void>,
): Promise<void> {
  const cwd = Deno.makeTempDirSync();
  const broker = await startTestBroker(`${cwd}/data`, [
    "--override=offsets.topic.num.partitions=1",
    "--override=transaction.state.log.num.partitions=1",
  ]);
  const shell: Shell = async (script) => {
    const { stdout, stderr } = await new Deno.Command("bash", {
      args: ["-c", `trap : HUP INT TERM; ${script}; echo "exit code $?"`],
      env: { KQ, KQ_BOOTSTRAP_SERVER: broker.address, XDG_CONFIG_HOME: cwd },
      cwd,
      detached: true,
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn().output();
    return [stderr, stdout].map((bytes) => new TextDecoder().decode(bytes))
      .join("");
  };
  try {
    await test(shell, broker);
  } finally {
    await broker.stop();
    Deno.removeSync(cwd, { recursive: true });
  }
}

Deno.test("an interrupted pipeline applies nothing", () =>
  withShell(async (shell, { kq }) => {
    await kq(["topic", "create", "app.a", "app.b"]);
    // The loop keeps a core busy, until the signal ends it too.
    const busy = "{ while ((SECONDS < 20)); do :; done; }";
    const load = '"$KQ" produce app.a --transactional-id load';
    for (const signal of ["HUP", "INT"] as const) {
      const rows = interruptedWriter("a\\nb\\nhalf", signal);
      for (
        const line of [
          `${busy} | ${rows} | ${load}`,
          `${busy} | ${rows} | ${load} /dev/fd/3 3<&0`,
        ]
      ) {
        match(
          await shell(line),
          new RegExp(
            `0 records sent, 2 aborted\n[^]*exit code ${EXIT_CODES[signal]}`,
          ),
        );
      }
    }
    for (
      const [text, line, signal] of [
        ["app.a,0,1", "offset import - billing --execute", "TERM"],
        [
          "prefixes: [app.]\\ntopics:\\n- name: app.a",
          "apply - --prune --yes",
          "HUP",
        ],
      ] as const
    ) {
      match(
        await shell(
          `${busy} | ${interruptedWriter(text, signal)} | "$KQ" ${line}`,
        ),
        new RegExp(`exit code ${EXIT_CODES[signal]}`),
      );
    }
    equal(
      (await kq([
        "consume",
        "app.a",
        "--count",
        "--isolation-level=read_committed",
      ])).stdout,
      "0\n",
    );
    equal((await kq(["offset", "export", "billing"])).stdout, "");
    equal((await kq(["topic", "list", "-o", "name"])).stdout, "app.a\napp.b\n");
  }));

Deno.test("a pipe can stand for a file", () =>
  withShell(async (shell, { kq }) => {
    // The writer ends only when its first line has arrived in the topic.
    await kq(["topic", "create", "t"]);
    const output = await shell(`
      "$KQ" produce t <(echo a; "$KQ" consume t -n 1 --idle-timeout 1m) --command-config <(echo acks=all) &&
      mkfifo offsets && { echo t,0,2 >offsets & } && "$KQ" offset import offsets billing --execute`);
    match(output, /2 records sent[^]*exit code 0/);
    equal((await kq(["offset", "export", "billing"])).stdout, "t,0,2\n");
    const schema = `--schema <(echo '"long"') --schema-type AVRO`;
    match(
      await shell(
        `echo 7 | "$KQ" produce t ${schema} --schema-id 1 && "$KQ" consume t --last 1 ${schema}`,
      ),
      /^7\nexit code 0/m,
    );
  }));
