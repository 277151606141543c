// Starts kq from Node: on Windows, and under Yarn, which runs every command with Node.

const { spawn } = require("node:child_process");
const { existsSync } = require("node:fs");
const { constants } = require("node:os");
const { join } = require("node:path");
const process = require("node:process");

const IS_WINDOWS = process.platform === "win32";
const BUILT = join(__dirname, "../../dist/npm");

/** The Deno that the package manager has installed for this platform; `undefined` if there is none. */
function installedDeno() {
  const { platform, arch } = process;
  const name = `@deno/${platform}-${arch}${
    platform === "linux" ? "-glibc" : ""
  }`;
  try {
    return require.resolve(`${name}/deno${IS_WINDOWS ? ".exe" : ""}`);
  } catch {
    return undefined;
  }
}

/** The words and the environment that start kq with these arguments. */
function commandOf(args) {
  const deno = process.env.KQ_DENO || installedDeno();
  const program = join(BUILT, "kq.js");
  if (!IS_WINDOWS) {
    const script = join(__dirname, "kq");
    // If anything is missing, the shell launcher reports the cause.
    const start = deno && existsSync(program)
      ? [
        "-c",
        'kq_deno=$1 kq_program=$2; shift 2; . "${0%/*}/launch.sh"',
        script,
        deno,
        program,
      ]
      : [script];
    return { words: ["/bin/sh", ...start, ...args], env: process.env };
  }
  if (!existsSync(program)) {
    throw new Error(
      "this installation was not built, because the package manager skipped its prepare script; install it without --ignore-scripts",
    );
  }
  if (!deno) {
    throw new Error(
      "no Deno is installed for this platform; install kq with its optional dependencies, or name a Deno in KQ_DENO",
    );
  }
  const settings = require(join(BUILT, "launch.json"));
  return {
    words: [deno, ...settings.denoArguments, program, ...args],
    env: windowsEnvironment(settings, args),
  };
}

/** Does what launch.sh does. */
function windowsEnvironment({ hidden, applicationVariables, v8Flags }, args) {
  const env = { ...process.env };
  const change = (name, value) => {
    env[`KQ_CALLER_${name}`] = name in env ? `=${env[name]}` : "";
    if (value) env[name] = value;
    else delete env[name];
  };
  const runsApplication = args.some((word, at) =>
    word === "streams" && args[at + 1] === "run"
  );
  for (
    const name of [...hidden, ...runsApplication ? [] : applicationVariables]
  ) {
    if (name in env) change(name, "");
  }
  if (env.NODE_OPTIONS) {
    change("NODE_OPTIONS", env.NODE_OPTIONS.replace(/"?--inspect\S*/g, ""));
  }
  change("DENO_V8_FLAGS", [v8Flags, env.DENO_V8_FLAGS].filter(Boolean).join());
  change("DENO_NO_UPDATE_CHECK", "1");
  return env;
}

function fail({ message }) {
  console.error(`kq: ${message}`);
  process.exit(1);
}

function run({ words, env }) {
  // Node can leave this process to kq. Deno, which may also run this file, cannot.
  if (!IS_WINDOWS) process.execve?.(words[0], words, env);
  const child = spawn(words[0], words.slice(1), { env, stdio: "inherit" });
  // A terminal sends Ctrl-C to kq too, and a second one would cut its cleanup short.
  const hasTerminal = [0, 1, 2].some(require("node:tty").isatty);
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(name, () => {
      if (!IS_WINDOWS && !(name === "SIGINT" && hasTerminal)) child.kill(name);
    });
  }
  child.on("error", fail);
  child.on(
    "exit",
    (code, signal) => process.exit(code ?? 128 + constants.signals[signal]),
  );
}

function main() {
  try {
    run(commandOf(process.argv.slice(2)));
  } catch (error) {
    fail(error);
  }
}

module.exports = { commandOf, main };
