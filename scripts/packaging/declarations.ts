// Builds the library's type declarations from those of all its modules. `deno transpile`
// writes one beside each module, including comments and paths of this machine.

import { fileURLToPath } from "node:url";
import { dirname, join, relative } from "node:path/posix";

/** Matches a declaration's reference to another module. */
const IMPORT = /(\b(?:from|import)\s*\(?\s*")([^"]+)(")/g;
const COMMENT = /\/\*[^]*?\*\//g;

/**
 * Converts a declaration to a portable form.
 *
 * @param path Relative to the folder of all declarations.
 * @param root The project's folder, which absolute imports begin with.
 * @returns Its text, and the declarations that it imports.
 */
function portable(
  path: string,
  text: string,
  root: string,
): { text: string; imports: string[] } {
  const imports: string[] = [];
  const rewrite = (code: string) =>
    code.replace(IMPORT, (whole, before, specifier, after) => {
      const target = specifier.startsWith("file:")
        ? relative(root, fileURLToPath(new URL(specifier)))
        : specifier.startsWith(".")
        ? join(dirname(path), specifier)
        : null;
      if (target === null) return whole;
      imports.push(target.replace(/\.ts$/, ".d.ts"));
      const from = relative(dirname(path), target).replace(/\.ts$/, ".js");
      return `${before}${from.startsWith(".") ? from : `./${from}`}${after}`;
    });
  const lines = text.replace(/^\/\/\/ <amd-module .*\n/, "");
  // Examples in comments import modules that are not in the package.
  const comments = lines.match(COMMENT) ?? [];
  const parts = lines.split(COMMENT).map(rewrite);
  return {
    text: parts.map((part, i) => part + (comments[i] ?? "")).join(""),
    imports,
  };
}

/** Keeps only the declarations that `entries` need, in portable form. */
export async function keepDeclarations(
  folder: string,
  entries: readonly string[],
  root: string,
): Promise<void> {
  const kept = new Map<string, string>();
  const open = [...entries];
  for (let path = open.pop(); path !== undefined; path = open.pop()) {
    if (kept.has(path)) continue;
    const source = await Deno.readTextFile(`${folder}/${path}`);
    const { text, imports } = portable(path, source, root);
    kept.set(path, text);
    open.push(...imports);
  }
  await Deno.remove(folder, { recursive: true });
  for (const [path, text] of kept) {
    await Deno.mkdir(dirname(`${folder}/${path}`), { recursive: true });
    await Deno.writeTextFile(`${folder}/${path}`, text);
  }
}
