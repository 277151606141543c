// Loading a zoo.cfg: what ZooKeeper accepts is accepted, and each mistake gets a one-line
// error with its location.

import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import { ConfigError } from "../config_error.ts";
import { coordinatorConfig } from "./coordinator_config.ts";
import {
  loadCoordinatorConfig,
  sessionTimeouts,
  type Setting,
} from "./coordinator_config_load.ts";
import { isServerProperty } from "./server_properties.ts";

const file = (text: string) => ({
  name: "zoo.cfg",
  bytes: new TextEncoder().encode(text),
});

function load(text: string, overrides: readonly Setting[] = []) {
  return loadCoordinatorConfig({ file: file(text), overrides });
}

function messageOf(text: string, overrides: readonly Setting[] = []): string {
  try {
    load(text, overrides);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  return "taken";
}

Deno.test("loadCoordinatorConfig() reads a zoo.cfg of an ensemble", () => {
  const { config, servers, withoutEffect, doubts } = load([
    "# The number of milliseconds of each tick",
    "tickTime=2000",
    "initLimit=10",
    "syncLimit=5",
    "dataDir=/var/lib/zookeeper ",
    "clientPort=2181",
    "maxClientCnxns=0",
    "autopurge.snapRetainCount=5",
    "zookeeper.snapCount=20000",
    "4lw.commands.whitelist=stat, ruok",
    "jute.maxbuffer=0x1fffff",
    "preAllocSize=1024",
    "netty.server.tcpNoDelay=maybe",
    "server.1=zoo1:2888:3888",
    "server.2=zoo2:2888:3888:participant;0.0.0.0:2181",
    "server.3=zoo3:2888:3888:observer",
  ].join("\n"));
  equal(config.dataDir, "/var/lib/zookeeper");
  equal(config.clientPort, 2181);
  equal(config.maxClientCnxns, 0);
  equal(config["autopurge.snapRetainCount"], 5);
  equal(config.snapCount, 20_000, "with the prefix of Java's properties");
  deepEqual(config["4lw.commands.whitelist"], ["stat", "ruok"]);
  equal(config["jute.maxbuffer"], 0x1fffff);
  deepEqual(sessionTimeouts(config), { minMs: 4000, maxMs: 40_000 });
  deepEqual(
    servers.map(({ id, text, position }) => [id, text, position.line]),
    [
      ["1", "zoo1:2888:3888", 14],
      ["2", "zoo2:2888:3888:participant;0.0.0.0:2181", 15],
      ["3", "zoo3:2888:3888:observer", 16],
    ],
  );
  deepEqual(withoutEffect, ["netty.server.tcpNoDelay", "preAllocSize"]);
  equal(doubts.length, 1, "two voters");
});

Deno.test("loadCoordinatorConfig() lets the command line win, and its servers replace all of the file's", () => {
  const { config, servers } = load(
    "tickTime=1000\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2",
    [
      { key: "tickTime", text: "500", source: "--tickTime" },
      { key: "server.7", text: "d:1:2", source: "--server" },
    ],
  );
  equal(config.tickTime, 500);
  deepEqual(servers.map(({ id }) => id), ["7"]);
});

Deno.test("loadCoordinatorConfig() reads the members of a dynamic file", () => {
  const dynamic = "server.1=a:1:2;3\nserver.2=b:1:2;3\nversion=100000000";
  const readDynamic = (name: string) => ({ ...file(dynamic), name });
  const { servers } = loadCoordinatorConfig({
    file: file("dynamicConfigFile=zoo.cfg.dynamic"),
    readDynamic,
  });
  deepEqual(servers.map(({ id, position }) => [id, position.source]), [
    ["1", "zoo.cfg.dynamic"],
    ["2", "zoo.cfg.dynamic"],
  ]);
});

Deno.test("loadCoordinatorConfig() names file, line and setting of each mistake", () => {
  const mistakes: [string, RegExp][] = [
    [
      "tickTime=2s",
      /^zoo\.cfg:1 tickTime: expected a whole number from 1 .*"2s"/,
    ],
    ["\ntickTime=0", /^zoo\.cfg:2 tickTime: /],
    ["clientPort=70000", /^zoo\.cfg:1 clientPort: .*to 65535/],
    [
      "weight.1=2",
      /^zoo\.cfg:1 weight\.1: not supported by kq: all servers have equal votes/,
    ],
    ["electionAlg=0", /^zoo\.cfg:1 electionAlg: /],
    [
      "minSessionTimeout=5000\nmaxSessionTimeout=4000",
      /^zoo\.cfg:1 minSessionTimeout: expected at most maxSessionTimeout, 4000/,
    ],
    ["initLimit=5s", /^zoo\.cfg:1 initLimit: /],
  ];
  for (const [text, message] of mistakes) match(messageOf(text), message);
  equal(messageOf("sslQuorum=false"), "taken");
});

Deno.test("loadCoordinatorConfig() corrects what ZooKeeper corrects, and reports it", () => {
  const corrected: [text: string, key: string, value: unknown][] = [
    ["autopurge.snapRetainCount=1", "autopurge.snapRetainCount", 3],
    ["autopurge.purgeInterval=24h", "autopurge.purgeInterval", 1],
    ["autopurge.purgeInterval=-1", "autopurge.purgeInterval", 0],
    ["snapCount=1", "snapCount", 2],
    ["maxClientCnxns=-1", "maxClientCnxns", 0],
    ["minSessionTimeout=-7", "minSessionTimeout", 0],
    ["initLimit=0", "initLimit", 10],
    ["syncLimit=0", "syncLimit", 5],
  ];
  for (const [text, key, value] of corrected) {
    const { config, doubts } = load(text);
    equal(config[key as keyof typeof config], value, text);
    deepEqual(doubts, [
      `${key}: ${text.split("=")[1]} is treated as ${value}, as in ZooKeeper`,
    ]);
  }
  const addresses = [["", "127.0.0.1"], ["[::1]", "::1"], [" zk ", "zk"]];
  for (const [text, address] of addresses) {
    const { config, doubts } = load(`clientPortAddress=${text}`);
    equal(config.clientPortAddress, address);
    deepEqual(doubts, []);
  }
  equal(load("minSessionTimeout=0").config.minSessionTimeout, 0);
  equal(load("peerType=OBSERVER").doubts.length, 0);
});

Deno.test("loadCoordinatorConfig() uses the last value of a repeated setting, and reports it", () => {
  const { config, doubts } = load("tickTime=1\r\nclientPort=1\r\ntickTime=2");
  equal(config.tickTime, 2);
  deepEqual(doubts, ["zoo.cfg:1 tickTime: overridden by line 3"]);
});

Deno.test("loadCoordinatorConfig() with strict rejects what it otherwise warns about", () => {
  for (const text of ["my.plugin=1", "forceSync=no", "snapCount=1"]) {
    equal(load(text).config.tickTime, 2000);
    throws(
      () => loadCoordinatorConfig({ file: file(text), strict: true }),
      /\(--strict rejects it\)$/,
    );
  }
});

Deno.test("loadCoordinatorConfig() accepts unknown settings, and suggests the likely name", () => {
  const { doubts } = load("tickTimes=2000\nmy.plugin=1");
  deepEqual(doubts, [
    'zoo.cfg:2 unknown configuration key "my.plugin"',
    'zoo.cfg:1 unknown configuration key "tickTimes", did you mean "tickTime"?',
  ]);
});

Deno.test("every coordinator setting has a one-line description", () => {
  for (const key of coordinatorConfig.keys) {
    match(coordinatorConfig.row(key)!.doc, /^[A-Z\d].*\.$/, key);
  }
});

Deno.test("every coordinator setting that has an effect is read somewhere", () => {
  const root = new URL("../../../../", import.meta.url);
  const readers = [
    "commands/coordinator/_authentication.ts",
    "commands/coordinator/start.ts",
    "core/platform/config/coordinator/coordinator_config_load.ts",
    "core/ensemble/coordinator_server.ts",
    "core/ensemble/coordinator_tls.ts",
    "core/ensemble/membership.ts",
    "core/ensemble/open_ports.ts",
    "core/ensemble/server/admin_server.ts",
    "core/ensemble/server/monitor_ports.ts",
    "core/ensemble/server/server_view.ts",
    "core/ensemble/server/word_gate.ts",
    "core/platform/monitor/jmx/jmx_server.ts",
    "core/platform/security/tls/zookeeper_ssl.ts",
  ];
  const text = readers.map((path) => Deno.readTextFileSync(new URL(path, root)))
    .join("\n");
  // Rejected, or with only one valid value.
  const byRow = ["electionAlg"];
  // The client and quorum settings are read in one place.
  const prefix = /^ssl\.(quorum\.)?/;
  const isRead = (key: string) =>
    text.includes(`["${key}"]`) ||
    (prefix.test(key) &&
      text.includes("[`${prefix}." + key.replace(prefix, "") + "`]")) ||
    new RegExp(`\\b${key}\\b`).test(text);
  for (const key of coordinatorConfig.keys) {
    const isUsed = coordinatorConfig.row(key)!.effect !== "none";
    if (!byRow.includes(key) && isUsed) ok(isRead(key), `${key} is read`);
  }
});

Deno.test("the two names of a setting override each other like one name", () => {
  equal(load("enforce.quota=true").config.enforceQuota, true);
  const flag = {
    key: "enforce.quota",
    text: "false",
    source: "--enforce.quota",
  };
  equal(load("enforceQuota=true", [flag]).config.enforceQuota, false);
  equal(
    load("zookeeper.request_throttle_max_requests=7").config
      .requestThrottleLimit,
    7,
  );
});

Deno.test("a server's JVM flag works or is reported, with and without the prefix", () => {
  const properties = [
    "znode.container.checkIntervalMs",
    "znode.container.maxPerMinute",
    "zookeeper.connection_throttle_tokens",
    "zookeeper.superUser.ops",
    "zookeeper.server.principal",
    "log.level",
  ].filter(isServerProperty).map((key) => ({
    key,
    text: "5",
    source: "JVMFLAGS",
  }));
  const { config, withoutEffect, doubts, servers } = loadCoordinatorConfig({
    properties,
  });
  equal(config["znode.container.checkIntervalMs"], 5);
  deepEqual(withoutEffect, [
    "connection_throttle_tokens",
    "znode.container.maxPerMinute",
  ]);
  deepEqual([doubts, servers], [[], []]);
});

Deno.test("a malformed system property is corrected with a warning, as in Java", () => {
  const { config, doubts } = load(
    "enforceQuota=yes\nnio.sessionlessCnxnTimeout=5s\nrequest_throttle_max_requests=-1\ntcpKeepAlive=on",
  );
  deepEqual([
    config.enforceQuota,
    config["nio.sessionlessCnxnTimeout"],
    config.requestThrottleLimit,
    config.tcpKeepAlive,
  ], [false, 10_000, 0, false]);
  equal(doubts.length, 4);
});

Deno.test("--strict rejects an unused or malformed JVM flag, with or without its prefix", () => {
  for (const name of ["leader.nodelay", "znode.container.checkIntervalMs"]) {
    for (const key of [name, `zookeeper.${name}`]) {
      const properties = [{ key, text: "true", source: "JVMFLAGS" }];
      throws(
        () => loadCoordinatorConfig({ properties, strict: true }),
        /--strict rejects it/,
      );
    }
  }
});
