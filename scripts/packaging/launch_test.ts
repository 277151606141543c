import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { run } from "./bundle.ts";

const LAUNCHER = fileURLToPath(import.meta.resolve("./launch.sh"));
const PROGRAM = `
  import { restoreCallerEnv } from "${
  import.meta.resolve("../../core/platform/host/deno/caller_env.ts")
}";
  const own = Deno.env.get("NODE_OPTIONS") ?? null;
  restoreCallerEnv();
  console.log(JSON.stringify({ own, isPreloaded: "preloaded" in globalThis, restored: Deno.env.toObject() }));`;

/** Launches a program, and checks that its children would get the caller's variables. */
async function launch(
  line: string,
  env: Record<string, string>,
): Promise<object> {
  const cwd = await Deno.makeTempDir();
  try {
    Deno.writeTextFileSync(`${cwd}/kq.js`, PROGRAM);
    Deno.writeTextFileSync(
      `${cwd}/preload.cjs`,
      "globalThis.preloaded = true;",
    );
    const script =
      `set -eu; kq_deno=$1 kq_program=kq.js kq_launcher=$2; shift 2; . "$kq_launcher"`;
    const args = [
      "-c",
      script,
      "kq",
      Deno.execPath(),
      LAUNCHER,
      ...line.split(" "),
    ];
    const { restored, ...result } = JSON.parse(
      await run("sh", args, { cwd, env }),
    );
    for (const name in env) strictEqual(restored[name], env[name]);
    return result;
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
}

Deno.test("variables for the caller's runtimes do not reach kq's", async () => {
  const env = {
    NODE_OPTIONS: `--require missing --title "it's $(this)"`,
    NODE_CHANNEL_FD: "none",
    DENO_AUDIT_PERMISSIONS: "no/such/file",
    DENO_TOKIO_EVENT_INTERVAL: "0",
    DENO_TOKIO_GLOBAL_QUEUE_INTERVAL: "",
  };
  for (const line of ["version", "-b a:1 run -- kq streams run app.ts"]) {
    deepStrictEqual(await launch(line, env), { own: null, isPreloaded: false });
  }
});

Deno.test("a streams application keeps its preload, and gets no debugger", async () => {
  const NODE_OPTIONS = "--inspect=127.0.0.1:0 --require ./preload.cjs";
  for (const flags of ["", "-b a:1 --profile=p "]) {
    deepStrictEqual(
      await launch(`${flags}streams run app.ts`, { NODE_OPTIONS }),
      {
        own: " --require ./preload.cjs",
        isPreloaded: true,
      },
    );
  }
});
