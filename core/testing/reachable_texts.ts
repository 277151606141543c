// Finds the text literals of the code that a module can reach. It follows imports by name, and
// takes each top-level declaration as a whole, which is exact enough for formatted sources.

import { dirname, resolve } from "node:path";

interface Module {
  /** Top-level declarations without comments, by name. */
  readonly declarations: ReadonlyMap<string, string>;
  /** By local name. */
  readonly imports: ReadonlyMap<string, { path: string; name: string }>;
}

export interface ReachedText {
  readonly path: string;
  readonly text: string;
}

const COMMENT = /^\s*\/\/.*$|^\s*\/\*\*[^]*?\*\//gm;
const IMPORT = /^import \{([^}]*)\} from "(\.[^"]+)";/gm;
const LAZY_IMPORT = /\{([^{}]*)\} = await import\(\s*"(\.[^"]+)"/g;
const DECLARATION =
  /^(?:export )?(?:(default) |(?:async |abstract )?(?:function\*?|class|const|let|interface|type) (\w+))/gm;

const modules = new Map<string, Module>();

/** The lines that the default export of a module reaches, in the modules that `follows` accepts. */
export function reachableTexts(
  entry: string,
  follows: (path: string) => boolean,
): ReachedText[] {
  const found: ReachedText[] = [];
  const seen = new Set<string>();
  const visit = (path: string, name: string): void => {
    if (seen.has(`${path} ${name}`) || !follows(path)) return;
    seen.add(`${path} ${name}`);
    const { declarations, imports } = moduleAt(path);
    const imported = imports.get(name);
    if (imported !== undefined) return visit(imported.path, imported.name);
    const source = declarations.get(name) ?? "";
    for (const text of source.split("\n")) found.push({ path, text });
    for (
      const word of new Set(source.match(/(?<![\w"-]|[^.]\.)\w+(?![\w-])/g))
    ) {
      if (declarations.has(word) || imports.has(word)) visit(path, word);
    }
  };
  visit(entry, "default");
  return found;
}

function moduleAt(path: string): Module {
  const known = modules.get(path);
  if (known !== undefined) return known;
  const source = Deno.readTextFileSync(path).replace(COMMENT, "");
  const starts = [...source.matchAll(DECLARATION)];
  const declarations = new Map(starts.map((
    { 1: isDefault, 2: name, index },
    at,
  ) => [isDefault ?? name, source.slice(index, starts[at + 1]?.index)]));
  const imports = new Map(
    [...source.matchAll(IMPORT), ...source.matchAll(LAZY_IMPORT)].flatMap((
      [, names, from],
    ) =>
      names.split(",").map((each) => each.trim().split(/ as |: /))
        .map(([name, local = name]) =>
          [local, { path: resolve(dirname(path), from), name }] as const
        )
    ),
  );
  modules.set(path, { declarations, imports });
  return { declarations, imports };
}
