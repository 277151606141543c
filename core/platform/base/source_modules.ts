// Names the source modules in the stack traces of a packaged kq, whose files hold many modules each.

/** The modules of one file, in order. */
export type ModuleStarts =
  readonly (readonly [firstLine: number, path: string])[];

interface Packaged {
  /** Set by the build; see scripts/packaging/lazy_program.ts. */
  readonly KQ_MODULES_OF?: (file: string) => ModuleStarts | undefined;
}

/** Deno adds `<anonymous>` to the name of evaluated code. */
const LOCATION = /(?<=[ (])([^ (]+)(?:, <anonymous>)?:(\d+):\d+(?=\)?$)/;

export function isPackaged(): boolean {
  return "KQ_MODULES_OF" in globalThis;
}

/** The line counts from the start of the module's packaged code, which has no types or comments. */
export function withSourceModules(stack: string): string {
  const modulesOf = (globalThis as Packaged).KQ_MODULES_OF;
  if (modulesOf === undefined) return stack;
  return stack.replace(
    /^ +at .*$/gm,
    (frame) =>
      frame.replace(LOCATION, (whole, file: string, line: string) => {
        const [first, path] = modulesOf(file)?.findLast(([first]) =>
          first <= Number(line)
        ) ?? [0, ""];
        return path === ""
          ? whole
          : `${path}, packaged line ${Number(line) - first + 1}`;
      }),
  );
}
