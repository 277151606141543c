// Makes one file of a program and all that it imports.

/** Runs a command; its output, trimmed. */
export async function run(
  command: string,
  args: readonly string[],
): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(command, {
    args: [...args],
    stdout: "piped",
    stderr: "piped",
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes).trim();
  if (success) return text(stdout);
  throw new Error(`${command} ${args[0]}: ${text(stderr)}`);
}

/** Bundles a module of the project, without a change. */
export async function bundle(entry: string, output: string): Promise<void> {
  const args = ["bundle", "--quiet", "--platform", "deno", "-o", output, entry];
  await run(Deno.execPath(), args);
}

/**
 * Bundles kq itself, with what `kq version` prints set before its first line.
 *
 * @param kind How it is packed, in the words of `kq version`.
 */
export async function bundleProgram(
  kind: string,
  output: string,
): Promise<void> {
  await bundle("main.ts", output);
  const commit = await run("git", ["describe", "--always", "--dirty"])
    .catch(() => "unknown");
  const build = { kind, commit, deno: Deno.version.deno };
  const program = withoutModuleImport(await Deno.readTextFile(output));
  refuseEarlyImports(program);
  await Deno.writeTextFile(
    output,
    `globalThis.KQ_BUILD=${JSON.stringify(build)};\n${program}`,
  );
}

/**
 * The bundler puts imports of built-in modules before all else, also those of files
 * that are loaded when they are needed; together they doubled the time of a command.
 */
function refuseEarlyImports(program: string): void {
  const early = /^import .*"node:.*"/m.exec(program);
  if (early === null) return;
  throw new Error(
    `Every command would wait for ${
      early[0]
    }: take it by process.getBuiltinModule()`,
  );
}

/**
 * Takes out the import of `node:module` that the bundler puts first: it costs 10
 * to 20 ms at every start, and the CommonJS packages inside need only built-ins.
 */
function withoutModuleImport(program: string): string {
  const parts: [found: RegExp, replacement: string][] = [
    [/^import \{ createRequire as (\w+) \} from "node:module";\n/m, ""],
    [
      /var __require = \w*createRequire\w*\(import\.meta\.url\);/i,
      "var __require = (name) => process.getBuiltinModule(name);",
    ],
  ];
  if (!parts.every(([found]) => found.test(program))) return program;
  return parts.reduce(
    (text, [found, replacement]) => text.replace(found, replacement),
    program,
  );
}
