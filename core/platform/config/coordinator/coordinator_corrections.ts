// Values in a zoo.cfg that ZooKeeper corrects instead of rejecting: the server starts
// and logs the value it uses.
//
// Source: observed: QuorumPeerConfig and ZooKeeperServer of ZooKeeper 3.8.4; units
// of autopurge.purgeInterval are those of 3.9.

import { INT_MAX } from "../row.ts";

/** Returns ZooKeeper's correction of a value; `undefined` if it is unchanged. */
type Correct = (text: string) => string | undefined;

const atLeast = (least: number): Correct => (text) =>
  isWhole(text) && Number(text) < least ? String(least) : undefined;

/** A limit of 0 means no limit, and so does any negative value. */
const noneBelowZero = atLeast(0);

/** 0 counts as not set. */
const notSet = (otherwise: string): Correct => (text) =>
  isWhole(text) && Number(text) <= 0 ? otherwise : undefined;

/** Java reads any other word as false. */
const javaBoolean: Correct = (text) =>
  /^(true|false)$/i.test(text) ? undefined : "false";

/** Java uses the default for a system property that is no int. */
const intOr = (otherwise: string, least: number): Correct => (text) =>
  /^\+?\d+$/.test(text) && Number(text) >= least && Number(text) <= INT_MAX
    ? undefined
    : otherwise;

const CORRECTIONS: { readonly [key: string]: Correct } = {
  "DigestAuthenticationProvider.enabled": javaBoolean,
  "admin.forceHttps": javaBoolean,
  "autopurge.purgeInterval": (text) =>
    /^\d+\s*(ms|s|m|h|d)$/.test(text) ? "1" : noneBelowZero(text),
  "autopurge.snapRetainCount": atLeast(3),
  // Java resolves the empty name to the local machine, and strips brackets.
  "clientPortAddress": (text) =>
    text === "" ? "127.0.0.1" : /^\[(.*)\]$/.exec(text)?.[1],
  "commitLogCount": atLeast(1),
  "db.autocreate": javaBoolean,
  "enforceQuota": javaBoolean,
  "globalOutstandingLimit": atLeast(1),
  "initLimit": notSet("10"),
  "maxClientCnxns": noneBelowZero,
  "maxCnxns": noneBelowZero,
  "minSessionTimeout": (text) =>
    isWhole(text) && Number(text) < -1 ? "0" : undefined,
  "nio.sessionlessCnxnTimeout": intOr("10000", 0),
  "requestThrottleLimit": intOr("0", 0),
  "snapCount": atLeast(2),
  "syncLimit": notSet("5"),
  "tcpKeepAlive": javaBoolean,
  "znode.container.checkIntervalMs": intOr("60000", 1),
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
