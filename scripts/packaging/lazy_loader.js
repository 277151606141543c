// The start of a packaged kq: see lazy_program.ts, which copies this text into the program.

/**
 * Each group of modules is evaluated in the scope of the group before it, so it sees the
 * names of all modules that are loaded, as it would in the bundle.
 *
 * @param {{ stamp: string, starts: number[], globals: [string, number][] }} index
 * @param {URL | Function} source The file with the records, or a function that has them in a comment.
 * @param {(code: string) => any} evaluate Evaluates code in the program's scope.
 * @returns {(ids: number[], expression: string) => unknown} Loads modules, and evaluates an expression that uses them.
 */
export default function lazyLoader(
  { stamp, starts, globals },
  source,
  evaluate,
) {
  const read = typeof source === "function" ? commentReader() : fileReader();
  const recordOf = (id) => JSON.parse(read(starts[id], starts[id + 1]));

  function commentReader() {
    const text = source.toString();
    const offset = text.indexOf(stamp);
    return (start, end) => text.slice(offset + start, offset + end);
  }

  /** The file stays open, so an upgrade or a cleaner may remove it while kq runs. */
  function fileReader() {
    const decoder = new TextDecoder();
    try {
      const file = Deno.openSync(source);
      // A command reads over a hundred small records.
      const shared = new Uint8Array(32 * 1024);
      const read = (start, end) => {
        const bytes = end - start > shared.length
          ? new Uint8Array(end - start)
          : shared.subarray(0, end - start);
        file.seekSync(start, Deno.SeekMode.Start);
        for (let at = 0; at < bytes.length;) {
          const count = file.readSync(bytes.subarray(at));
          if (count === null) throw new Error("kq's modules are truncated");
          at += count;
        }
        return decoder.decode(bytes);
      };
      const isWhole = file.seekSync(0, Deno.SeekMode.End) === starts.at(-1);
      if (isWhole && read(0, stamp.length) === stamp) return read;
      throw new Error("it is incomplete, or from another version");
    } catch (error) {
      console.error(
        `kq: cannot load ${
          decodeURI(source.pathname)
        } (${error.message}); install kq again`,
      );
      Deno.exit(1);
    }
  }

  for (const [path, id] of globals) {
    const [name, field] = path.split(" ");
    const owner = field === undefined ? globalThis : globalThis[name] ??= {};
    Object.defineProperty(owner, field ?? name, { get: () => recordOf(id) });
  }

  /** The ids of the modules in each evaluated file. */
  const groups = new Map();
  const moduleStarts = new Map();
  // For core/platform/base/source_modules.ts.
  globalThis.KQ_MODULES_OF = (file) => {
    if (file !== import.meta.url && !groups.has(file)) return undefined;
    if (!moduleStarts.has(file)) moduleStarts.set(file, readStarts(file));
    return moduleStarts.get(file);
  };

  function readStarts(file) {
    // The last record describes the program itself.
    if (file === import.meta.url) return recordOf(starts.length - 2);
    let line = 1;
    return [...groups.get(file)].map(recordOf).map(([, text, path]) => {
      const first = line;
      line += text.split("\n").length - 1;
      return [first, path];
    });
  }

  const loaded = new Set();
  const imports = new Map();
  return (ids, expression) => {
    if (!imports.has(expression)) {
      const group = new Set(ids.filter((id) => !loaded.has(id)));
      let code = "";
      for (const id of group) {
        const [needs, text] = recordOf(id);
        for (const need of needs) if (!loaded.has(need)) group.add(need);
        code += text;
      }
      const file = `kq-modules-${groups.size}.js`;
      groups.set(file, group);
      const [run, inner] = evaluate(
        `${code};[() => ${expression}, (__kqCode) => eval(__kqCode)]\n//# sourceURL=${file}`,
      );
      if (group.size > 0) evaluate = inner;
      for (const id of group) loaded.add(id);
      imports.set(expression, run);
    }
    return imports.get(expression)();
  };
}
