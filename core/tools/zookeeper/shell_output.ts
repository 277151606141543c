// The output of ZooKeeper's command line client, which scripts parse.
//
// Source: observed on ZooKeeper 3.8.4.

import type {
  ZnodeEvent,
  ZnodeStat,
} from "../../platform/coordination/znode_client.ts";
import type { ZkErrorName } from "../../platform/wire/zookeeper/errors.ts";
import type { Acl } from "../../platform/wire/zookeeper/records.ts";
import { aclText, hex } from "./zk.ts";

export function statText(stat: ZnodeStat): string {
  return Object.entries({
    cZxid: hex(stat.czxid),
    ctime: javaDate(stat.ctimeMs),
    mZxid: hex(stat.mzxid),
    mtime: javaDate(stat.mtimeMs),
    pZxid: hex(stat.pzxid),
    cversion: stat.cversion,
    dataVersion: stat.version,
    aclVersion: stat.aversion,
    ephemeralOwner: hex(stat.ephemeralOwner),
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  }).map(([name, value]) => `${name} = ${value}`).join("\n");
}

/** `Thu Jan 01 00:00:00 UTC 1970`. */
function javaDate(ms: number): string {
  const [weekday, day, month, year, time] = new Date(ms).toUTCString().split(
    /,? /,
  );
  return `${weekday} ${month} ${day} ${time} UTC ${year}`;
}

export function listText(names: readonly string[]): string {
  return `[${names.toSorted().join(", ")}]`;
}

export function aclEntryText(entry: Acl): string {
  const id = entry.id.id.replaceAll(/[%,}\0\n\r]/g, encodeURIComponent);
  return `'${entry.id.scheme},'${id}\n: ${aclText(entry).split(":").at(-1)}`;
}

/** @param event `null` for the start of the session. */
export function eventText(event: ZnodeEvent | null): string {
  const type = event === null ? "None" : `Node${capitalize(event.type)}`;
  return `\nWATCHER::\n\nWatchedEvent state:SyncConnected type:${type} path:${
    event?.path ?? null
  }`;
}

const ERROR_PREFIXES: { readonly [name in ZkErrorName]?: string } = {
  BAD_ARGUMENTS: "Arguments are not valid :",
  BAD_VERSION: "version No is not valid :",
  INVALID_ACL: "Acl is not valid :",
  NODE_EXISTS: "Node already exists:",
  NOT_EMPTY: "Node not empty:",
  NO_AUTH: "Insufficient permission :",
  NO_CHILDREN_FOR_EPHEMERALS: "Ephemerals cannot have children:",
  NO_NODE: "Node does not exist:",
  QUOTA_EXCEEDED: "Quota has exceeded :",
};

export function errorText(name: ZkErrorName, path: string | undefined): string {
  const prefix = ERROR_PREFIXES[name];
  if (prefix !== undefined) return `${prefix} ${path ?? ""}`;
  const code = name.toLowerCase().split("_").map(capitalize).join("");
  return `KeeperErrorCode = ${code}${path === undefined ? "" : ` for ${path}`}`;
}

function capitalize(word: string): string {
  return word[0].toUpperCase() + word.slice(1);
}
