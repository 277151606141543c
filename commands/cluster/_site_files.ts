// The text of the files that `kq cluster init` writes.

import { isLoopback } from "../../core/platform/base/ip_network.ts";
import { USUAL_HTTP_PORT } from "../../core/platform/config/broker/http_listeners.ts";
import { formatAddress } from "../../core/platform/config/broker/kraft_settings.ts";
import {
  BROKER_ID_STEP,
  PORT_STEP,
  portOf,
} from "../../core/platform/config/broker/machine_brokers.ts";
import { propertyLines } from "../../core/platform/config/properties.ts";
import { USUAL_REGISTRY_PORT } from "../../core/platform/config/broker/registry_listeners.ts";
import { USUAL_REST_PORT } from "../../core/platform/config/broker/rest_listeners.ts";
import {
  MECHANISM,
  NODE_USERS,
  PASSWORD_FILES,
} from "../../core/tools/site/bootstrap_users.ts";
import type { SiteNode } from "../../core/tools/site/site_folder.ts";

export const USUAL_PORT = 9092;
export const REGISTRY_LISTENERS = "schema.registry.listeners";
export const REST_LISTENERS = "rest.listeners";
export const RACK = "broker.rack";
export const TIERED_URL = "remote.log.storage.url";
export const TIERED_CREDENTIALS = "tiered.credentials";

const HERE = "${config.dir}";
const PROVIDERS = "org.apache.kafka.common.config.provider";
const SCRAM =
  "org.apache.kafka.common.security.scram.ScramLoginModule required";

/** The ports for clients, the controller and HTTPS. */
export function portsOf({ port }: SiteNode): [number, number, number] {
  return [port, port + 1, port === USUAL_PORT ? USUAL_HTTP_PORT : port + 2];
}

/** A node's brokers, each with its port for clients and replication. */
export function brokersOf(node: SiteNode): { id: number; port: number }[] {
  return Array.from({ length: node.brokerCount }, (_, index) => ({
    id: node.id + index * BROKER_ID_STEP,
    port: portOf(node.port, index),
  }));
}

export function registryPortOf({ port }: SiteNode): number {
  return port === USUAL_PORT ? USUAL_REGISTRY_PORT : port + 3;
}

export function restPortOf({ port }: SiteNode): number {
  return port === USUAL_PORT ? USUAL_REST_PORT : port + 4;
}

function httpsListener({ host }: SiteNode, port: number): string {
  const bound = isLoopback(host) ? host : host.includes(":") ? "::" : "0.0.0.0";
  return `https://${formatAddress({ host: bound, port })}`;
}

export function registryListener(node: SiteNode): string {
  return httpsListener(node, registryPortOf(node));
}

export function restListener(node: SiteNode): string {
  return httpsListener(node, restPortOf(node));
}

export interface NewCluster {
  readonly nodes: readonly SiteNode[];
  readonly clusterId: string;
  readonly data?: string;
}

/** The optional parts of a site. */
export interface SiteFeatures {
  readonly hasRegistry: boolean;
  readonly hasRest: boolean;
  readonly tieredUrl?: string;
  /** The content of the credentials file. */
  readonly tieredCredentials?: Uint8Array;
}

/** The settings that differ between the nodes, as lines. */
function ownLines(node: SiteNode): string[] {
  const { id, host } = node;
  const [clients, controller, https] = portsOf(node);
  const listeners = (host: string): string =>
    `CLIENTS://${formatAddress({ host, port: clients })},CONTROLLER://${
      formatAddress({ host, port: controller })
    }`;
  const bound = isLoopback(host) ? host : "";
  return [
    `node.id=${id}`,
    `listeners=${listeners(bound)}`,
    `advertised.listeners=${listeners(host)}`,
    `http.listeners=${httpsListener(node, https)}`,
  ];
}

function dataLine(node: SiteNode, data: string | undefined): string {
  const directory = data ??
    (isLoopback(node.host) ? `${HERE}/data` : "/var/lib/kq");
  return propertyLines(new Map([["log.dirs", directory]]))[0];
}

function controllersOf(nodes: readonly SiteNode[]): string {
  return nodes.map((each) =>
    formatAddress({ host: each.host, port: portsOf(each)[1] })
  ).join();
}

export function serverProperties(
  node: SiteNode,
  { nodes, clusterId, data }: NewCluster,
): string {
  const login = (listener: string): string =>
    `listener.name.${listener}.scram-sha-512.sasl.jaas.config=${SCRAM} \\
  username="\${file:${HERE}/node.login:username}" password="\${file:${HERE}/node.login:password}";`;
  return `# ${HERE} is the folder of this file. Check a change with: kq doctor server.properties

# This node. HTTPS serves metrics, health checks and the console.
${ownLines(node).join("\n")}
${dataLine(node, data)}

# The cluster. Each node is a broker and a voter of the metadata quorum.
cluster.id=${clusterId}
process.roles=broker,controller
controller.quorum.bootstrap.servers=${controllersOf(nodes)}
controller.quorum.auto.join.enable=true
controller.listener.names=CONTROLLER
inter.broker.listener.name=CLIENTS
default.replication.factor=3
min.insync.replicas=2
auto.create.topics.enable=false
# A shorter retention deletes nothing for five minutes, so that a mistake can be undone.
log.retention.change.delay.ms=300000

# TLS on every port. Renewed files are loaded within a minute.
listener.security.protocol.map=CLIENTS:SASL_SSL,CONTROLLER:SASL_SSL
ssl.key.location=${HERE}/tls.key
ssl.certificate.location=${HERE}/tls.crt
ssl.truststore.type=PEM
ssl.truststore.location=${HERE}/ca.crt

# Authentication. A new cluster creates the users in bootstrap.checkpoint and node.login.
bootstrap.users.dir=${HERE}
sasl.enabled.mechanisms=${MECHANISM}
sasl.mechanism.inter.broker.protocol=${MECHANISM}
sasl.mechanism.controller.protocol=${MECHANISM}
config.providers=file
config.providers.file.class=${PROVIDERS}.FileConfigProvider
${login("clients")}
${login("controller")}
# Clients re-authenticate every 15 minutes, so a changed password also ends open connections.
listener.name.clients.scram-sha-512.connections.max.reauth.ms=900000

# Authorization. Other users need ACLs. Changes are recorded in the topic __kq_audit.
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=${
    ["admin", "backup", ...NODE_USERS].map((name) => `User:${name}`).join(";")
  }
audit.topic.enable=true
security.strict=true
`;
}

function settingPattern(key: string): RegExp {
  return new RegExp(
    `^[ \\t]*${RegExp.escape(key)}[ \\t=:](.*\\\\\\r?\\n)*.*\\r?\\n?`,
    "gm",
  );
}

/** Replaces the settings of these lines. @param appends Whether to add the settings that the text lacks. */
function withLines(
  text: string,
  lines: readonly string[],
  appends: boolean,
): string {
  return lines.reduce((text, line) => {
    const pattern = settingPattern(line.split("=")[0]);
    return appends && text.search(pattern) < 0
      ? `${text.replace(/\n?$/, "\n")}\n${line}\n`
      : text.replace(pattern, () => `${line}\n`);
  }, text);
}

export function withFeatures(
  text: string,
  node: SiteNode,
  { hasRegistry, hasRest, tieredUrl, tieredCredentials }: SiteFeatures,
): string {
  return withLines(text, [
    ...hasRegistry ? [`${REGISTRY_LISTENERS}=${registryListener(node)}`] : [],
    ...hasRest ? [`${REST_LISTENERS}=${restListener(node)}`] : [],
    ...tieredUrl ? propertyLines(new Map([[TIERED_URL, tieredUrl]])) : [],
    ...tieredCredentials
      ? [`remote.log.storage.credentials.file=${HERE}/${TIERED_CREDENTIALS}`]
      : [],
  ], true);
}

/** Sets `brokers.per.machine`, unless `count` is undefined. */
export function withBrokerCount(
  text: string,
  count: number | undefined,
): string {
  if (count === undefined) return text;
  const key = "brokers.per.machine";
  const line = `${key}=${count}`;
  if (count === 1 || settingPattern(key).test(text)) {
    return withLines(text, [line], false);
  }
  return `${text.replace(/\n?$/, "\n")}
# Each further broker adds ${BROKER_ID_STEP} to node.id and ${PORT_STEP} to the port of CLIENTS.
${line}
`;
}

/** Names the node's host as its rack. */
export function withHostRack(text: string, { host }: SiteNode): string {
  return `${text.replace(/\n?$/, "\n")}
# Tools that plan reassignments keep replicas apart by rack. If you have zones, name the zone instead.
# If you set broker.machine, and have no zones, name that machine.
${RACK}=${host}
`;
}

/**
 * Another node's file, with the operator's changes, for a node that joins its cluster.
 *
 * @param hasHostRack Whether the model's rack is its host. Any other rack is left out.
 */
export function joiningProperties(
  model: string,
  node: SiteNode,
  data: string | undefined,
  hasHostRack: boolean,
): string {
  const lines = [
    ...ownLines(node),
    ...data === undefined ? [] : [dataLine(node, data)],
  ];
  return withLines(model, lines, false).replace(
    settingPattern("bootstrap.users.dir"),
    "",
  ).replace(settingPattern(RACK), hasHostRack ? `${RACK}=${node.host}\n` : "")
    .replace(settingPattern("broker.machine"), "");
}

/** A node's file from a lost cluster, for the cluster that replaces it. */
export function rebuiltProperties(
  former: string,
  node: SiteNode,
  { nodes, clusterId, data }: NewCluster,
): string {
  return withLines(former, [
    `node.id=${node.id}`,
    `cluster.id=${clusterId}`,
    `controller.quorum.bootstrap.servers=${controllersOf(nodes)}`,
    `bootstrap.users.dir=${HERE}`,
    ...data === undefined ? [] : [dataLine(node, data)],
  ], true);
}

/** The password is in `USER.password` in the folder. */
function clientSettings(
  nodes: readonly SiteNode[],
  user: string,
  folder: string,
  caFolder = folder,
): Map<string, string> {
  return new Map([
    ["bootstrap.servers", nodes.map(formatAddress).join()],
    ["security.protocol", "SASL_SSL"],
    ["ssl.truststore.type", "PEM"],
    ["ssl.truststore.location", `${caFolder}/ca.crt`],
    ["sasl.mechanism", MECHANISM],
    [
      "sasl.jaas.config",
      `${SCRAM} username="${user}" password="\${dir:${folder}:${user}.password}";`,
    ],
    ["config.providers", "dir"],
    ["config.providers.dir.class", `${PROVIDERS}.DirectoryConfigProvider`],
  ]);
}

/** The files that do not belong to a node, and hold no secret. @param directory The site's absolute path. */
export function clientFiles(
  nodes: readonly SiteNode[],
  directory: string,
): Record<string, string> {
  const profile = [...clientSettings(nodes, "admin", HERE)].map(([key, text]) =>
    `"${key}" = '${text}'`
  );
  return {
    "admin.toml":
      `# The administrator's profile. Set KQ_PROFILE_FILE to the path of this file.
current = "admin"

[profiles.admin]
${profile.join("\n")}
`,
    "admin.properties":
      `# The administrator's settings for --command-config, also of Apache Kafka's tools.
${propertyLines(clientSettings(nodes, "admin", directory)).join("\n")}
`,
    "backup/client.properties":
      `# For kq-backup.service. Copy this folder to /etc/kq/backup on one node.
${propertyLines(clientSettings(nodes, "backup", HERE, `${HERE}/..`)).join("\n")}
`,
    "cluster.yaml":
      `# Topics, users, ACLs and quotas. Preview a change with: kq apply cluster.yaml --dry-run

# kq cluster init has created these users, and --prune must not delete them.
keepUsers: [${[...Object.keys(PASSWORD_FILES), ...NODE_USERS].join(", ")}]

acls:
  # Prometheus reads /metrics as this user, with the password in metrics.password.
  - { principal: "User:metrics", operations: [describe], cluster: true }

# A team that owns the topics and groups whose names start with "shop.":
#  - { principal: "User:shop", operations: [read, write], topic: shop., pattern: prefixed }
#  - { principal: "User:shop", operations: [read], group: shop., pattern: prefixed }
#users:
#  - { name: shop, password: { env: SHOP_PASSWORD } }
#topics:
#  - { name: shop.orders, partitions: 6 }
`,
    ".gitignore":
      "*.key\n*.password\n*.credentials\nnode.login\nbootstrap.checkpoint\n/backup/environment\n/nodes/*/data/\n",
  };
}
