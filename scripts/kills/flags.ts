// The command line of a kill run.

/** Parses numeric `--name` flags; the others keep their `defaults`. */
export function numberFlags<T extends { readonly [name: string]: number }>(
  args: readonly string[],
  defaults: T,
): T {
  const values: { [name: string]: number } = { ...defaults };
  for (let i = 0; i < args.length; i += 2) {
    const name = args[i].replace(/^--/, "");
    const value = Number(args[i + 1]);
    if (!(name in defaults) || !Number.isInteger(value)) {
      console.error(
        `usage: ${
          Object.keys(defaults).map((key) => `[--${key} N]`).join(" ")
        }`,
      );
      Deno.exit(2);
    }
    values[name] = value;
  }
  return values as T;
}
