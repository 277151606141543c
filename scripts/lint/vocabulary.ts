// Words that identifiers and file names must not contain, because Kafka or TypeScript
// has a usual term for the same thing. The lint rule kq/vocabulary applies this table.

/** A word with its forms, and what to write instead. */
type Replacement = readonly [word: RegExp, instead: string];

const REPLACEMENTS: readonly Replacement[] = [
  [/^(un)?answer(s|ed|ing)?$/, "response, respond, reply or result"],
  [/^refus(e|es|ed|ing|al|als)$/, "reject, rejection or deny"],
  [/^trace[sd]?$/, "logger or log"],
  [/^rights$/, "authorizer or permissions"],
  [/^(tenure|term)s?$/, "epoch, leader state or role"],
  [/^(un)?told$/, "reported, sent or notified"],
  [/^mend(s|ed)?$/, "fix or repair"],
  [/^anew$/, "recreate, restart or reload"],
  [/^room$/, "free space or capacity"],
  [/^surroundings$/, "context"],
  [/^away$/, "offline or unreachable"],
];

const MIRROR_PATHS = /^(core\/tools\/(mirror|transfer)|commands\/mirror)\//;

/** Further words for the mirror and `transfer/`. Other code has proper uses for them. */
const MIRROR_REPLACEMENTS: readonly Replacement[] = [
  [/^shares?$/, "shard"],
  [/^tracks?$/, "mirrored partition"],
  [/^pieces?$/, "fetched batches"],
  [/^troubles?$/, "errors"],
  [/^seams?$/, "last batch or batch checksum"],
  [/^ledgers?$/, "state store or state topic"],
  [/^(un)?mark(s|ed)?$/, "mirror state"],
  [/^pair(s|ed|ing)?$/, "topic mapping"],
  [/^(site|side|link)s?$/, "cluster config, role or flow clients"],
  [/^(cursors?|doubt)$/, "fetch position or needs validation"],
  [/^part(ed|ing)$/, "diverged or divergence"],
  [/^(passing|outdated)$/, "retriable or stale"],
  [/^(ask(s|ed|ing)?|learn(ing)?)$/, "fetch, request or refresh"],
  [/^(alarm|ring|pace|pay|gather)$/, "wake up, throttle or linger"],
  [/^(recipient|obstacle)s?$/, "target topic or skip reason"],
  [/^(returning|cut(s|ting)?)$/, "failback or truncate"],
];

/** Phrases in which such a word is the usual term. */
const USUAL_PHRASES =
  /\b(stack traces?|request traces?|trace mask|connection refused|refused? connections?|compacted away|share groups?|share positions|is share)\b/g;

/** Words that are allowed in some files. */
const EXCEPTIONS: readonly (readonly [word: RegExp, path: RegExp])[] = [
  // Released names: the exit code REFUSED, and a JSON field of `kq doctor`.
  [/^REFUSED$/, /./],
  [/^mend$/, /doctor/],
  // The log level, and the environment variable.
  [/^(TRACE|TERM)$/, /./],
  // The trace of a simulation, and OpenTelemetry's API.
  [/^trace$/i, /^(core\/testing\/|scripts\/checks\/sim)|\/spans\.ts$/],
  // Terms of an expression, of a definition list and of a license.
  [/^terms?$/i, /^(core\/processing\/sql|scripts\/packaging)\//],
  // In the mirror: a stored field, a printed state, share groups, and the names of other modules.
  [/^(seam|returning)$/, /\/(offset_map|topic_state)\.ts$/],
  [/^share$/, /\/share_positions\.ts$/],
  [/^(ask|askLeaders)$/, /\/sink\/(mirror_calls|producing)\.ts$/],
  [/^(parsePairs|sizeOfCutBatch)$/, /./],
  [/^(site|side)s?$/, /_test\.ts$/],
];

/** Why the file at `path` may not use this name; `null` if it may. */
export function whyNotName(path: string, name: string): string | null {
  const isExcepted = (text: string): boolean =>
    EXCEPTIONS.some(([word, where]) => word.test(text) && where.test(path));
  const words = (name.match(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g) ?? []).join(" ")
    .toLowerCase().replace(USUAL_PHRASES, "").split(" ");
  const rows = MIRROR_PATHS.test(path)
    ? [...REPLACEMENTS, ...MIRROR_REPLACEMENTS]
    : REPLACEMENTS;
  for (const word of words) {
    const row = rows.find(([pattern]) => pattern.test(word));
    if (row === undefined || isExcepted(name) || isExcepted(word)) continue;
    return `${name} contains "${word}": write ${row[1]}`;
  }
  return null;
}
