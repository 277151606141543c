// Builds the library's type declarations from those of all its modules. The compiler
// writes one for each module, and leaves its imports of `.ts` files unchanged.

import { dirname, join } from "node:path/posix";

/** Matches a declaration's reference to another module. */
const IMPORT = /(\b(?:from|import)\s*\(?\s*")([^"]+)(")/g;
const COMMENT = /\/\*[^]*?\*\//g;

/**
 * Converts a declaration to a portable form.
 *
 * @param path Relative to the folder of all declarations.
 * @returns Its text, and the declarations that it imports.
 */
function portable(
  path: string,
  text: string,
): { text: string; imports: string[] } {
  const imports: string[] = [];
  const rewrite = (code: string) =>
    code.replace(IMPORT, (whole, before, specifier, after) => {
      if (!specifier.startsWith(".")) return whole;
      const target = join(dirname(path), specifier);
      imports.push(target.replace(/\.ts$/, ".d.ts"));
      return `${before}${specifier.replace(/\.ts$/, ".js")}${after}`;
    });
  // Examples in comments import modules that are not in the package.
  const comments = text.match(COMMENT) ?? [];
  const parts = text.split(COMMENT).map(rewrite);
  return {
    text: parts.map((part, i) => part + (comments[i] ?? "")).join(""),
    imports,
  };
}

/** Keeps only the declarations that `entries` need, in portable form. */
export async function keepDeclarations(
  folder: string,
  entries: readonly string[],
): Promise<void> {
  const kept = new Map<string, string>();
  const open = [...entries];
  for (let path = open.pop(); path !== undefined; path = open.pop()) {
    if (kept.has(path)) continue;
    const source = await Deno.readTextFile(`${folder}/${path}`);
    const { text, imports } = portable(path, source);
    kept.set(path, text);
    open.push(...imports);
  }
  await Deno.remove(folder, { recursive: true });
  for (const [path, text] of kept) {
    await Deno.mkdir(dirname(`${folder}/${path}`), { recursive: true });
    await Deno.writeTextFile(`${folder}/${path}`, text);
  }
}
