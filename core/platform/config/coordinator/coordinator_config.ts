// Every setting of a coordinator ensemble server: its type, default, limits and
// meaning, under ZooKeeper's names.
//
// Defaults are ZooKeeper's, except for those that its documentation advises against:
// old files are purged, and diagnostics are served to localhost only. A setting may be
// written with the prefix `zookeeper.` of Java's system properties.
//
// Source: ZooKeeper 3.8 documentation, "Configuration Parameters".

import { KIB } from "../../base/units.ts";
import { coordinatorRowsLogins } from "./coordinator_config_sasl.ts";
import { coordinatorRowsTls } from "./coordinator_config_tls.ts";
import { coordinatorRowsUnused } from "./coordinator_config_unused.ts";
import { coordinatorRowsMonitor } from "../monitor_rows.ts";
import { configTable, type Values } from "../table.ts";
import { type ConfigRows, INT_MAX, LONG_MAX } from "../row.ts";

/** Settings that have an effect. */
export const coordinatorRowsUsed = {
  "4lw.commands.whitelist": {
    type: "list",
    default: null,
    importance: "high",
    doc: "Enabled four-letter words; * for all. If unset: all for local " +
      "clients. srvr is always enabled.",
  },
  "DigestAuthenticationProvider.enabled": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether clients and new ACLs may use the scheme digest.",
  },
  "DigestAuthenticationProvider.superDigest": {
    type: "password",
    default: null,
    importance: "medium",
    doc: "Super user that bypasses ACLs, as user:base64(sha1(user:password)).",
  },
  "admin.commandURL": {
    type: "string",
    default: "/commands",
    nonEmpty: true,
    importance: "low",
    doc: "URL path of the admin server's commands.",
  },
  "admin.enableServer": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether the HTTP admin server is enabled.",
  },
  "admin.serverAddress": {
    type: "string",
    default: "127.0.0.1",
    importance: "medium",
    doc: "Address that the admin server listens on; 0.0.0.0 for all.",
  },
  "admin.serverPort": {
    type: "int",
    default: 8080,
    min: 0,
    max: 65535,
    importance: "medium",
    doc: "Port of the admin server; 0 for any free one.",
  },
  "autopurge.purgeInterval": {
    type: "int",
    default: 1,
    min: 0,
    importance: "high",
    doc: "Whether old snapshots and logs are purged (after each snapshot); 0 " +
      "keeps all.",
  },
  "autopurge.snapRetainCount": {
    type: "int",
    default: 3,
    min: 3,
    importance: "high",
    doc: "Number of snapshots to retain, with their transaction logs.",
  },
  "clientPort": {
    type: "int",
    default: null,
    min: 0,
    max: 65535,
    importance: "high",
    doc: "Port for clients; 0 for any free one.",
  },
  "clientPortAddress": {
    type: "string",
    default: null,
    importance: "medium",
    doc:
      "Address to listen on for clients; if unset, all interfaces with a zoo.cfg, and 127.0.0.1 without.",
  },
  "cnxTimeout": {
    type: "int",
    default: 5,
    min: 1,
    importance: "low",
    doc: "Accepted and ignored: kq sets its own timeouts between servers.",
    effect: "none",
  },
  "commitLogCount": {
    type: "int",
    default: 500,
    min: 1,
    importance: "low",
    doc: "Committed transactions kept in memory so that lagging servers can " +
      "catch up.",
  },
  "dataDir": {
    type: "string",
    default: null,
    nonEmpty: true,
    importance: "high",
    doc: "Directory for snapshots, transaction logs, epochs and myid.",
  },
  "dataLogDir": {
    type: "string",
    default: null,
    nonEmpty: true,
    importance: "medium",
    doc: "Directory for transaction logs, if not dataDir; use it for a " +
      "dedicated disk.",
  },
  "datadir.autocreate": {
    type: "boolean",
    default: true,
    importance: "low",
    doc: "Whether missing data directories are created.",
  },
  "db.autocreate": {
    type: "boolean",
    default: true,
    importance: "low",
    doc:
      "If false, a server without data votes only when all voters run, or if dataDir has the file initialize.",
  },
  "digest.enabled": {
    type: "boolean",
    default: true,
    importance: "low",
    doc: "Whether snapshots record a digest of the tree, to detect corruption.",
  },
  "dynamicConfigFile": {
    type: "string",
    default: null,
    nonEmpty: true,
    importance: "medium",
    doc: "File with the server.N lines, rewritten on reconfiguration.",
  },
  "electionAlg": {
    type: "int",
    default: 3,
    min: 3,
    max: 3,
    importance: "low",
    doc: "Leader election algorithm; there is only one.",
  },
  "enforce.quota": {
    type: "boolean",
    default: false,
    importance: "low",
    doc: "Alias of enforceQuota.",
  },
  "enforceQuota": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc: "Whether writes over a hard quota are rejected.",
  },
  "extendedTypesEnabled": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc: "Whether TTL znodes can be created.",
  },
  "globalOutstandingLimit": {
    type: "int",
    default: 1000,
    min: 1,
    importance: "medium",
    doc: "Maximum outstanding requests per connection before reading stops.",
  },
  "initLimit": {
    type: "int",
    default: 10,
    min: 1,
    importance: "high",
    doc: "Ticks within which a follower must connect and sync to the leader.",
  },
  "jute.maxbuffer": {
    type: "int",
    default: 0xfffff,
    min: KIB,
    importance: "medium",
    doc: "Maximum request size, in bytes.",
  },
  "leaderServes": {
    type: "string",
    default: "yes",
    oneOf: ["yes", "no"],
    importance: "medium",
    doc: "Accepted and ignored: kq's leader always serves clients.",
    effect: "none",
  },
  "maxClientCnxns": {
    type: "int",
    default: 60,
    min: 0,
    importance: "high",
    doc: "Maximum connections from one IP address; 0 for no limit.",
  },
  "maxCnxns": {
    type: "int",
    default: 0,
    min: 0,
    importance: "medium",
    doc: "Maximum total connections; 0 for no limit.",
  },
  "maxSessionTimeout": {
    type: "int",
    default: -1,
    min: 1,
    orElse: -1,
    importance: "medium",
    doc: "Maximum session timeout in milliseconds; -1 for 20 ticks.",
  },
  "minSessionTimeout": {
    type: "int",
    default: -1,
    min: 0,
    orElse: -1,
    importance: "medium",
    doc: "Minimum session timeout in milliseconds; -1 for 2 ticks.",
  },
  "nio.sessionlessCnxnTimeout": {
    type: "int",
    default: 10_000,
    importance: "low",
    doc:
      "Milliseconds after which a connection that has sent no request is closed; 0 for no limit.",
  },
  "peerType": {
    type: "string",
    default: "participant",
    oneOf: ["participant", "observer"],
    ignoreCase: true,
    importance: "medium",
    doc: "Whether this server is a participant or an observer; also set by " +
      "its server.N line.",
  },
  "preAllocSize": {
    type: "long",
    default: 64 * KIB,
    min: 0,
    importance: "low",
    doc: "Accepted and ignored: kq does not preallocate transaction logs.",
    effect: "none",
  },
  "quorumListenOnAllIPs": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc: "Whether the quorum ports listen on all interfaces.",
  },
  "readonlymode.enabled": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc: "Whether a server without a quorum serves clients that allow " +
      "read-only mode.",
  },
  "reconfigEnabled": {
    type: "boolean",
    default: false,
    importance: "high",
    doc: "Whether dynamic reconfiguration of the ensemble is enabled.",
  },
  "requestThrottleLimit": {
    type: "int",
    default: 0,
    min: 0,
    importance: "low",
    doc: "Replaces globalOutstandingLimit if lower; 0 disables it.",
  },
  "skipACL": {
    type: "string",
    default: "no",
    oneOf: ["yes", "no"],
    importance: "medium",
    doc: "Whether ACL checks are skipped.",
  },
  "snapCount": {
    type: "int",
    default: 100_000,
    min: 2,
    importance: "medium",
    doc: "Transactions between two snapshots.",
  },
  "snapSizeLimitInKb": {
    type: "long",
    default: 64 * KIB,
    max: LONG_MAX,
    importance: "low",
    doc: "Transaction log size in kilobytes that triggers a snapshot; 0 or " +
      "less disables it.",
  },
  "snapshot.compression.method": {
    type: "string",
    default: "",
    importance: "low",
    doc: "Compression of new snapshots: gz, snappy or none; all formats can " +
      "be read.",
  },
  "snapshot.trust.empty": {
    type: "boolean",
    default: false,
    importance: "low",
    doc: "Whether transaction logs without a snapshot are trusted as " +
      "complete, for ZooKeeper 3.4 data.",
  },
  "standaloneEnabled": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether a single configured server runs in standalone mode.",
  },
  "syncEnabled": {
    type: "boolean",
    default: true,
    importance: "low",
    doc: "Whether an observer writes its own logs and snapshots.",
    effect: "none",
  },
  "superUser": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "SASL user that bypasses ACLs; also superUser.NAME.",
  },
  "syncLimit": {
    type: "int",
    default: 5,
    min: 1,
    importance: "high",
    doc: "Ticks without contact after which a server is dropped.",
  },
  "tcpKeepAlive": {
    type: "boolean",
    default: false,
    importance: "low",
    doc: "Whether the connections between servers use TCP keepalive.",
  },
  "tickTime": {
    type: "int",
    default: 2000,
    min: 1,
    max: INT_MAX / 20 | 0,
    importance: "high",
    doc: "Length of a tick, the basic time unit, in milliseconds.",
  },
  "znode.container.checkIntervalMs": {
    type: "int",
    default: 60_000,
    min: 1,
    importance: "low",
    doc: "How often container and TTL znodes are checked for deletion.",
  },
} as const satisfies ConfigRows;

/** Every setting that a `zoo.cfg` may have, except for `server.N` and similar lines. */
export const coordinatorConfig = configTable({
  ...coordinatorRowsUsed,
  ...coordinatorRowsTls,
  ...coordinatorRowsMonitor,
  ...coordinatorRowsLogins,
  ...coordinatorRowsUnused,
});

/** A server's configuration, by ZooKeeper's own setting names. */
export type CoordinatorConfig = Values<typeof coordinatorConfig>;
