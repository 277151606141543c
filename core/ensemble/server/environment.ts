// A server's description of its machine, under the names of Java's system properties
// where an equivalent exists.

import {
  PROTOCOL_RELEASE,
  type ServerView,
  versionLine,
} from "./server_view.ts";

/** Names and values, in ZooKeeper's order. */
export function environmentFacts(view: ServerView): [string, string][] {
  return [
    ["zookeeper.version", versionLine(view)],
    ["host.name", hostName(view)],
    ["kq.version", view.release],
    ["kq.protocol", `ZooKeeper ${PROTOCOL_RELEASE}`],
    ["os.memory.used", `${Math.round(view.residentBytes() / 2 ** 20)}MB`],
  ];
}

/** The response to `envi`, a line each. */
export function environmentLines(view: ServerView): string[] {
  return [
    "Environment:\n",
    ...environmentFacts(view).map(([name, value]) => `${name}=${value}\n`),
  ];
}

/** The name by which other servers know this one; for a standalone server, its client address. */
function hostName({ members, selfId, clientAddress }: ServerView): string {
  const own = members()?.members.get(selfId)?.quorum.host;
  return own ?? (clientAddress?.host || "localhost");
}
