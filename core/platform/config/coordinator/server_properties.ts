// Which JVM flags configure a ZooKeeper server.
//
// Source: the names of the system properties that ZooKeeper 3.8.4 reads.

/** Precedes the name of a setting in a system property. */
export const SYSTEM_PREFIX = "zookeeper.";

/** The system properties that ZooKeeper reads without `SYSTEM_PREFIX`. */
const UNPREFIXED_PROPERTIES: ReadonlySet<string> = new Set([
  "follower.nodelay",
  "fsync.warningthresholdms",
  "jute.maxbuffer",
  "leader.closeSocketAsync",
  "leader.nodelay",
  "learner.asyncSending",
  "learner.closeSocketAsync",
  "readonlymode.enabled",
  "znode.container.checkIntervalMs",
  "znode.container.maxNeverUsedIntervalMs",
  "znode.container.maxPerMinute",
]);

/** Prefixes of the system properties for ZooKeeper's scripts, logger and client. */
const OTHER_PROPERTIES = [
  "client.secure",
  "clientCnxnSocket",
  "disableAutoWatchReset",
  "jmx.log4j",
  "log.",
  "request.timeout",
  "root.logger",
  "sasl.client",
  "server.principal",
  "server.realm",
];

/** Whether a JVM flag `-DKEY=…` is a setting of a ZooKeeper server. */
export function isServerProperty(key: string): boolean {
  return key.startsWith(SYSTEM_PREFIX)
    ? !OTHER_PROPERTIES.some((prefix) => key.startsWith(SYSTEM_PREFIX + prefix))
    : UNPREFIXED_PROPERTIES.has(key);
}
