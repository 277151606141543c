// The project's Java programs, compiled once for each class path and cached. Java would
// otherwise recompile a source file at every start, which takes seconds.

import { createHash } from "node:crypto";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { cacheDirectory, SMALL_JVM } from "./apache_kafka.ts";

const JAVAC_FLAGS = ["--release", "25", "-proc:none"];

/**
 * Compiles `NAME.java` and returns the class path with class `NAME` in front.
 *
 * @param edit Adapts the source to the release on the class path.
 * @throws {Error} If it does not compile.
 */
export async function compileProgram(
  classPath: string,
  url: URL,
  edit: (source: string) => string = (source) => source,
): Promise<string> {
  const name = basename(fileURLToPath(url), ".java");
  const source = edit(await Deno.readTextFile(url));
  return compileOnce(name, new Map([[`${name}.java`, source]]), classPath);
}

/** As `compileProgram`, for a folder that holds only Java sources. */
export function compileFolder(classPath: string, url: URL): Promise<string> {
  const folder = fileURLToPath(url);
  const files = [...Deno.readDirSync(folder)].map(({ name }) => name).sort();
  const sources = new Map(
    files.map((file) => [file, Deno.readTextFileSync(`${folder}/${file}`)]),
  );
  return compileOnce(basename(folder), sources, classPath);
}

/** Texts by file name. */
type Sources = ReadonlyMap<string, string>;

async function compileOnce(
  name: string,
  sources: Sources,
  classPath: string,
): Promise<string> {
  const hash = createHash("sha256").update(`${JAVAC_FLAGS} ${classPath}`);
  for (const source of sources.values()) hash.update(source);
  const directory = `${cacheDirectory()}/java-${name}-${
    hash.digest("hex").slice(0, 16)
  }`;
  if (await Deno.stat(directory).catch(() => null) === null) {
    await compile(sources, classPath, directory);
  }
  return `${directory}:${classPath}`;
}

/** Moves the classes into place once they are complete, because two runs may compile at once. */
async function compile(
  sources: Sources,
  classPath: string,
  directory: string,
): Promise<void> {
  const target = await Deno.makeTempDir({
    dir: cacheDirectory(),
    prefix: "java-",
  });
  for (const [file, source] of sources) {
    await Deno.writeTextFile(`${target}/${file}`, source);
  }
  const { success, stderr } = await new Deno.Command("javac", {
    args: [...SMALL_JVM.map((flag) => `-J${flag}`), ...[
      ...JAVAC_FLAGS,
      "-cp",
      classPath,
      "-d",
      target,
      ...[...sources.keys()].map((file) => `${target}/${file}`),
    ]],
    stdin: "null",
    stdout: "null",
    stderr: "piped",
  }).output();
  if (!success) {
    await Deno.remove(target, { recursive: true });
    throw new Error(new TextDecoder().decode(stderr).trim());
  }
  await Deno.rename(target, directory).catch(() =>
    Deno.remove(target, { recursive: true })
  );
}
