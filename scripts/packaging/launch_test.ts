import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
} from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { run } from "./bundle.ts";
import { LAUNCH_SETTINGS } from "./launch_settings.ts";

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

Deno.test("the launchers for Windows get the settings of launch.sh", () => {
  const { hidden, applicationVariables, v8Flags, denoArguments } =
    LAUNCH_SETTINGS;
  for (const name of [...hidden, ...applicationVariables]) {
    match(name, /^(DENO|NODE)_[A-Z_]+$/);
  }
  ok(hidden.includes("DENO_UNSTABLE_CONTROL_SOCK"));
  ok(applicationVariables.includes("NODE_OPTIONS"));
  match(v8Flags, /^(--[\w=-]+,?)+$/);
  match(denoArguments.join(" "), /^run( --[\w-]+)+ -A$/);
});

Deno.test("npm's launcher is also JavaScript, and explains an installation that was not built", async () => {
  const cwd = await Deno.makeTempDir();
  try {
    const folder = `${cwd}/scripts/packaging`;
    Deno.mkdirSync(folder, { recursive: true });
    for (const name of ["kq", "launch.sh", "launch.cjs"]) {
      Deno.copyFileSync(new URL(name, import.meta.url), `${folder}/${name}`);
    }
    for (
      const [program, ...args] of [["sh"], [
        Deno.execPath(),
        "run",
        "-A",
        "--ext=js",
      ]]
    ) {
      await rejects(
        run(program, [...args, `${folder}/kq`], { cwd }),
        /kq: this installation was not built/,
      );
    }
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
});
