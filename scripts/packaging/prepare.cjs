// What npm runs before it packs kq, or installs it from a repository: makes dist/npm. On Windows, it needs no shell but cmd.
// With the argument `wheel` (`npm run wheel`), it builds the package for Python instead.

const { spawnSync } = require("node:child_process");
const fs = require("node:fs");
const { join } = require("node:path");
const process = require("node:process");

const IS_WINDOWS = process.platform === "win32";
const ROOT = join(__dirname, "../..");
const IS_GLOBAL = process.env.npm_config_global === "true";

function run(program, args, options = {}) {
  const { status, error } = spawnSync(program, args, {
    stdio: "inherit",
    ...options,
  });
  if (error) console.error(`kq: ${error.message}`);
  if (status !== 0) process.exit(status ?? 1);
}

/** The Deno that npm has installed in the clone, if any. */
function ownDeno() {
  const scope = join(ROOT, "node_modules/@deno");
  return (fs.existsSync(scope) ? fs.readdirSync(scope) : [])
    .map((name) => join(scope, name, IS_WINDOWS ? "deno.exe" : "deno"))
    .find(fs.existsSync);
}

function installDependencies() {
  run(
    "npm install --no-global --location=project --ignore-scripts --no-save --no-package-lock",
    [],
    { shell: true },
  );
}

function build(command = "npm.ts") {
  if (IS_WINDOWS && !process.env.KQ_DENO && !ownDeno()) installDependencies();
  const deno = process.env.KQ_DENO || ownDeno();
  // The bundler and the compiler are Go programs, which would spend much of their time collecting garbage.
  const env = { ...process.env, KQ_DENO: deno, GOGC: "400" };
  const args =
    `run --quiet --no-prompt --cached-only --frozen -A scripts/packaging/${command}`
      .split(" ");
  if (!IS_WINDOWS) return run("scripts/deno", args, { env });
  if (!deno) {
    console.error(
      "kq: npm has installed no Deno for this platform; name one in KQ_DENO",
    );
    process.exit(1);
  }
  run(deno, ["install", "--quiet", "--frozen"]);
  run(deno, args, { env });
}

/**
 * If npm installs a repository for all users, it puts a link to its clone in the place of the package, takes that for
 * the package of the clone's dependencies, and removes the clone in the end (npm 7 to 11). So the clone gets its
 * dependencies here, and the link becomes a folder with them, into which npm then unpacks the package.
 */
function unlinkClone() {
  const place = join(
    process.env.npm_config_global_prefix,
    IS_WINDOWS ? "" : "lib",
    "node_modules/kq",
  );
  if (!fs.existsSync(place) || fs.realpathSync(place) !== ROOT) return;
  fs.unlinkSync(place);
  fs.cpSync("node_modules", join(place, "node_modules"), { recursive: true });
}

process.chdir(ROOT);
if (process.argv[2] === "wheel") build("all.ts wheel");
// From a repository, npm runs this twice: when it installs what the clone needs, and when it packs the clone.
else if (!/[\\/]_cacache[\\/]tmp[\\/]git-clone/.test(ROOT)) build();
else if (!fs.existsSync("dist/npm")) {
  if (IS_GLOBAL) installDependencies();
  build();
} else if (IS_GLOBAL) unlinkClone();
