// The project's Java programs, compiled once for each class path and cached. Java would
// otherwise recompile a source file at every start, which takes seconds.

import { createHash } from "node:crypto";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { cacheDirectory, SMALL_JVM } from "./apache_kafka.ts";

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
  const hash = createHash("sha256")
    .update(classPath)
    .update(source);
  const directory = `${cacheDirectory()}/java-${name}-${
    hash.digest("hex").slice(0, 16)
  }`;
  if (await Deno.stat(directory).catch(() => null) === null) {
    await compile(name, source, classPath, directory);
  }
  return `${directory}:${classPath}`;
}

/** Moves the classes into place once they are complete, because two runs may compile at once. */
async function compile(
  name: string,
  source: string,
  classPath: string,
  directory: string,
): Promise<void> {
  const target = await Deno.makeTempDir({
    dir: cacheDirectory(),
    prefix: "java-",
  });
  const file = `${target}/${name}.java`;
  await Deno.writeTextFile(file, source);
  const { success, stderr } = await new Deno.Command("javac", {
    args: [...SMALL_JVM.map((flag) => `-J${flag}`), ...[
      "-encoding",
      "UTF-8",
      "-cp",
      classPath,
      "-d",
      target,
      file,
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
