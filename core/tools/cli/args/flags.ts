// Flags declared as table rows. The parser, the help, the completion and the command's
// argument type all derive from that table.

/** One flag, by its long name. */
export interface FlagRow {
  /**
   * `switch` has no value; `text`, `whole` (an integer), `number`, `choice` (one of `of`)
   * and `duration` (such as `10s`, in milliseconds) take one.
   */
  readonly kind:
    | "switch"
    | "text"
    | "whole"
    | "number"
    | "choice"
    | "duration";
  /** One letter. */
  readonly short?: string;
  /** Other long names, such as those of Kafka's own tools. */
  readonly also?: readonly string[];
  readonly of?: readonly string[];
  readonly min?: number;
  readonly max?: number;
  /** May be given more than once. */
  readonly many?: true;
  readonly default?: string | number;
  /** Accepts an empty value. Otherwise that is an error, because it is usually an unset shell variable. */
  readonly allowsEmpty?: true;
  /** Added to the error for a missing or invalid value, if the flag means something else in another tool. */
  readonly hint?: string;
  /** For shell completion, if the name does not say what it takes. */
  readonly complete?: Completer;
  /** In the help, starts a group of flags that ends at the next heading. */
  readonly heading?: string;
  /** The value's placeholder in the help. */
  readonly value?: string;
  readonly doc: string;
}

/** Rows by long name, without the dashes. */
export type FlagRows = { readonly [name: string]: FlagRow };

interface KindValues {
  switch: boolean;
  text: string;
  whole: number;
  number: number;
  duration: number;
}

type OneValue<F extends FlagRow> = F extends
  { readonly kind: "choice"; readonly of: readonly (infer T)[] } ? T
  : F["kind"] extends keyof KindValues ? KindValues[F["kind"]]
  : never;

/**
 * Parsed flag values. If a flag is not given, a switch is false, a list is empty, and any
 * other flag is undefined.
 */
export type FlagValues<T extends FlagRows> = {
  readonly [K in keyof T]: T[K] extends { readonly many: true }
    ? readonly OneValue<T[K]>[]
    : T[K] extends { readonly kind: "switch" } ? boolean
    : T[K] extends { readonly default: string | number } ? OneValue<T[K]>
    : OneValue<T[K]> | undefined;
};

/** One positional argument. */
export interface ArgumentRow {
  /** In capitals, as in the help. */
  readonly name: string;
  readonly doc: string;
  readonly optional?: true;
  /** Accepts all remaining arguments; only allowed on the last one. */
  readonly many?: true;
  /** For shell completion, if the name does not say what it takes. */
  readonly complete?: Completer;
  /** The equivalent flag of Kafka's tools, without dashes; it is accepted too. */
  readonly flag?: string;
  /** Accepts an empty value. */
  readonly allowsEmpty?: true;
}

/** Flags that every command has. */
export const generalFlags = {
  help: { kind: "switch", short: "h", doc: "Show this help" },
  verbose: { kind: "switch", doc: "Show the stack trace of an error" },
} as const satisfies FlagRows;

/** The flag of every command that checks something. `allFlags` adds it to those with `--dry-run`. */
export const checkFlags = {
  "require-checks": {
    kind: "switch",
    doc: "Fail if a check cannot run, instead of warning",
  },
} as const satisfies FlagRows;

/** For a changing command that never asks, so that a script may pass `--yes` to every change. `allFlags` adds it to those with `--dry-run`. */
export const needlessYesFlags = {
  yes: {
    kind: "switch",
    short: "y",
    doc: "Has no effect, because this command needs no confirmation",
  },
} as const satisfies FlagRows;

/**
 * All flags of a command: its own and the general ones. The switches `--yes` and
 * `--execute` are two names for the same flag.
 */
export function allFlags(declared: FlagRows): FlagRows {
  const lacksYes = "dry-run" in declared &&
    !("yes" in declared || "execute" in declared);
  const own: FlagRows = { ...declared, ...lacksYes && needlessYesFlags };
  const rows: Record<string, FlagRow> = {
    ...own,
    ..."dry-run" in own && checkFlags,
    ...generalFlags,
  };
  for (const [name, other] of [["yes", "execute"], ["execute", "yes"]]) {
    if (own[name]?.kind !== "switch" || other in own) continue;
    rows[name] = { ...own[name], also: [...own[name].also ?? [], other] };
  }
  return rows;
}

/** The flag of every command that changes something. */
export const dryRunFlags = {
  "dry-run": { kind: "switch", doc: "Show what would be done; change nothing" },
} as const satisfies FlagRows;

/** The flag of commands whose result can be incomplete. */
export const partialFlags = {
  "allow-partial": {
    kind: "switch",
    doc: "Exit with 0 even if the result is incomplete",
  },
} as const satisfies FlagRows;

/** The flags of commands whose result lacks what ACLs hide from the user. */
export const listingFlags = {
  ...partialFlags,
  "allow-hidden": {
    kind: "switch",
    doc:
      "Exit with 0 even if ACLs hide something that the command was asked to cover (KQ_ALLOW_HIDDEN=1)",
  },
} as const satisfies FlagRows;

/** The connection flags of every client command. */
export const connectionFlags = {
  "bootstrap-server": {
    kind: "text",
    short: "b",
    also: ["brokers"],
    value: "HOST:PORT,…",
    doc: "Bootstrap brokers (KQ_BOOTSTRAP_SERVER; default 127.0.0.1:9092)",
  },
  "command-config": {
    kind: "text",
    value: "FILE",
    doc: "Client settings in a Java .properties file",
  },
  profile: {
    kind: "text",
    value: "NAME",
    doc: "A profile in ~/.config/kq/config.toml",
  },
  X: {
    kind: "text",
    short: "X",
    many: true,
    value: "KEY=VALUE",
    doc: "Any client setting",
  },
  "connect-to": {
    kind: "text",
    many: true,
    value: "ADVERTISED:PORT=HOST:PORT",
    doc: "Send the connections for a broker's address to a tunnel",
  },
  proxy: {
    kind: "text",
    value: "socks5://HOST:PORT",
    doc: "Reach the brokers through a SOCKS5 proxy, such as ssh -D",
  },
  timeout: {
    kind: "duration",
    value: "TIME",
    doc: "Timeout for the cluster, such as 500ms, 10s or 2m (default 10s)",
  },
} as const satisfies FlagRows;

export const OUTPUT_FORMATS = [
  "table",
  "wide",
  "json",
  "ndjson",
  "yaml",
  "csv",
  "raw-csv",
  "name",
] as const;

export type OutputFormat = typeof OUTPUT_FORMATS[number];

export function isCsv(format: string): format is "csv" | "raw-csv" {
  return format === "csv" || format === "raw-csv";
}

/** The output format flag of every command that prints rows. */
export const outputFlags = {
  output: {
    kind: "choice",
    short: "o",
    of: OUTPUT_FORMATS,
    default: "table",
    value: "FORMAT",
    doc: "Output format",
  },
} as const satisfies FlagRows;

export type NameKind = "topic" | "group" | "txn" | "user" | "broker";

/** The words that a command's argument or flag takes. */
export type Completer = (line: {
  /** The arguments before the word. */
  readonly args: readonly string[];
  readonly names: (kind: NameKind) => Promise<readonly string[]>;
}) => readonly string[] | Promise<readonly string[]>;
