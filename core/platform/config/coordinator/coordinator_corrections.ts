// Values in a zoo.cfg that ZooKeeper corrects instead of rejecting: the server starts
// and logs the value it uses.
//
// Source: observed: QuorumPeerConfig and ZooKeeperServer of ZooKeeper 3.8.4; units
// of autopurge.purgeInterval are those of 3.9.

/** Returns ZooKeeper's correction of a value; `undefined` if it is unchanged. */
type Correct = (text: string) => string | undefined;

const atLeast = (least: number): Correct => (text) =>
  isWhole(text) && Number(text) < least ? String(least) : undefined;

/** A limit of 0 means no limit, and so does any negative value. */
const noneBelowZero = atLeast(0);

/** 0 counts as not set. */
const notSet = (otherwise: string): Correct => (text) =>
  isWhole(text) && Number(text) <= 0 ? otherwise : undefined;

const CORRECTIONS: { readonly [key: string]: Correct } = {
  "autopurge.purgeInterval": (text) =>
    /^\d+\s*(ms|s|m|h|d)$/.test(text) ? "1" : noneBelowZero(text),
  "autopurge.snapRetainCount": atLeast(3),
  // Java resolves the empty name to the local machine, and strips brackets.
  "clientPortAddress": (text) =>
    text === "" ? "127.0.0.1" : /^\[(.*)\]$/.exec(text)?.[1],
  "commitLogCount": atLeast(1),
  "globalOutstandingLimit": atLeast(1),
  "initLimit": notSet("10"),
  "maxClientCnxns": noneBelowZero,
  "maxCnxns": noneBelowZero,
  "minSessionTimeout": (text) =>
    isWhole(text) && Number(text) < -1 ? "0" : undefined,
  "snapCount": atLeast(2),
  "syncLimit": notSet("5"),
};

/** Obvious corrections, which are not reported. */
const SILENT = ["clientPortAddress"];

/**
 * Corrects values in place.
 *
 * @returns One line for each changed value.
 */
export function correctValues(texts: Map<string, string>): string[] {
  const remarks: string[] = [];
  for (const [key, correct] of Object.entries(CORRECTIONS)) {
    const text = texts.get(key)?.trim();
    const corrected = text === undefined ? undefined : correct(text);
    if (corrected === undefined) continue;
    texts.set(key, corrected);
    if (SILENT.includes(key)) continue;
    remarks.push(`${key}: ${text} is treated as ${corrected}, as in ZooKeeper`);
  }
  return remarks;
}

function isWhole(text: string): boolean {
  return /^[+-]?\d{1,9}$/.test(text);
}
