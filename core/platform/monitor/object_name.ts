// The names of MBeans, and patterns of them.
//
//   kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec,topic=orders
//   kafka.*:name=Bytes*,*        * and ? in domain and values; ,* for further keys
//
// Source: Java's documentation of javax.management.ObjectName.

/** Values are as written in the name, including any quotes. */
export type Keys = Readonly<Record<string, string>>;

export class MalformedNameError extends Error {
  override readonly name = "MalformedNameError";
}

export interface NamePattern {
  readonly domain: string;
  readonly keys: ReadonlyMap<string, string>;
  /** Whether a name may have further keys. */
  readonly isOpen: boolean;
  /** Whether it is a single name, not a pattern. */
  readonly isExact: boolean;
}

const NAME_LENGTH_MAX = 4096;
const PART =
  /(?:\*|([^,=:*?\n]+)=("(?:[^"\\\n]|\\["\\n*?])*"|[^,=:"\n]*))(?:,(?!$)|$)/y;

/** @throws {MalformedNameError} */
export function parseName(text: string): NamePattern {
  if (text === "") return parseName("*:*");
  const colon = text.indexOf(":");
  if (colon < 0 || text.length > NAME_LENGTH_MAX) throw malformed(text);
  const domain = text.slice(0, colon);
  const keys = new Map<string, string>();
  let isOpen = false;
  PART.lastIndex = colon + 1;
  do {
    const part = PART.exec(text);
    if (part === null || keys.has(part[1])) throw malformed(text);
    if (part[1] === undefined) isOpen = true;
    else keys.set(part[1], part[2]);
  } while (PART.lastIndex < text.length);
  const isExact = !isOpen && ![domain, ...keys.values()].some(hasWildcard);
  return { domain, keys, isOpen, isExact };
}

function malformed(text: string): MalformedNameError {
  return new MalformedNameError(
    `Expected the name of an MBean, DOMAIN:KEY=VALUE,..., got ${
      JSON.stringify(text.slice(0, 200))
    }`,
  );
}

function hasWildcard(value: string): boolean {
  return /[*?]/.test(value.startsWith('"') ? value.replace(/\\./g, "") : value);
}

/** Whether a text matches a pattern with `*` and `?`; no pattern makes that slow. */
export function fits(pattern: string, text: string): boolean {
  let at = 0;
  let star = -1;
  let starEnd = 0;
  for (let index = 0; index < text.length;) {
    if (pattern[at] === "*") {
      star = at++;
      starEnd = index;
    } else if (pattern[at] === "?" || pattern[at] === text[index]) {
      at++;
      index++;
    } else if (star < 0) return false;
    else {
      at = star + 1;
      index = ++starEnd;
    }
  }
  while (pattern[at] === "*") at++;
  return at === pattern.length;
}

/** Any text as a value, in quotes. */
export function quoted(text: string): string {
  return `"${text.replace(/["\\*?]/g, "\\$&").replaceAll("\n", "\\n")}"`;
}

/** A value that a client chose: in quotes unless it is plain, as in Kafka. */
export function quotedIfOdd(text: string): string {
  return /^[\w%. \t-]*$/.test(text) ? text : quoted(text);
}

/** `KEY=VALUE,…`, in their own order or in the one given. */
export function keysText(keys: Keys, order = Object.keys(keys)): string {
  return order.map((key) => `${key}=${keys[key]}`).join();
}
