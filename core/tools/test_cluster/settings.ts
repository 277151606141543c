// The broker settings and the client configuration of a test cluster.

import { encodeHex, encodeUtf8 } from "../../platform/base/bytes.ts";
import { DAY_MS } from "../../platform/base/units.ts";
import { UsageError } from "../cli/usage_error.ts";
import { didYouMean } from "../../platform/config/did_you_mean.ts";
import type { Host } from "../../platform/host/host.ts";
import { LOOPBACK } from "./ports.ts";
import type { BrokerOptions, ClusterInfo } from "./types.ts";

const OPTIONS = "brokers topics settings apply sasl tls registry rest faults"
  .split(
    " ",
  );
const BROKERS_MAX = 9;
const MANAGED_SETTINGS =
  /^(broker\.id|node\.id|log\.dirs?|zookeeper\.connect|(advertised\.)?listeners|fault\.injection\.enable)$/;
const PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";
const CERTIFICATE_DAYS = 30;

/** @throws {UsageError} */
export function checkOptions(options: BrokerOptions): void {
  for (const name of Object.keys(options)) {
    if (OPTIONS.includes(name)) continue;
    throw new UsageError(
      `unknown option "${name}"${didYouMean(name, OPTIONS)}`,
    );
  }
  const { brokers = 1, topics = [], settings = {} } = options;
  if (!Number.isInteger(brokers) || brokers < 1 || brokers > BROKERS_MAX) {
    throw new UsageError(
      `brokers: expected a number from 1 to ${BROKERS_MAX}, got ${brokers}`,
    );
  }
  if (!Array.isArray(topics)) throw new UsageError("topics: expected a list");
  for (const name of ["sasl", "tls", "registry", "rest", "faults"] as const) {
    if (typeof (options[name] ?? false) === "boolean") continue;
    throw new UsageError(`${name}: expected true or false`);
  }
  const managed = Object.keys(settings).find((k) => MANAGED_SETTINGS.test(k));
  if (managed !== undefined) {
    throw new UsageError(`${managed}: a test cluster sets this itself`);
  }
}

export interface ClusterSetup {
  readonly info: ClusterInfo;
  readonly protocol: string;
  /** Defaults for all brokers; the user's settings take precedence. */
  readonly defaults: Map<string, string>;
}

/** Creates the certificates, the password and `client.properties` in the directory. */
export async function setUpCluster(
  host: Host,
  options: BrokerOptions,
  { directory, ports }: { directory: string; ports: readonly number[] },
): Promise<ClusterSetup> {
  const write = (name: string, text: string) => {
    const file = host.disk.open(`${directory}/${name}`, "secret");
    file.writeAt(encodeUtf8(text), 0);
    file.close();
    return file.path;
  };
  const protocol = (options.sasl ? "SASL_" : "") +
    (options.tls ? "SSL" : "PLAINTEXT");
  const replicas = String(Math.min(3, ports.length));
  const defaults: Record<string, string> = {
    "security.inter.broker.protocol": protocol,
    "group.initial.rebalance.delay.ms": "0",
    "group.consumer.assignment.interval.ms": "0",
    "group.consumer.heartbeat.interval.ms": "500",
    "group.consumer.min.heartbeat.interval.ms": "100",
    "default.replication.factor": replicas,
    "offsets.topic.num.partitions": "1",
    "offsets.topic.replication.factor": replicas,
    "transaction.state.log.num.partitions": "1",
    "transaction.state.log.replication.factor": replicas,
    "transaction.state.log.min.isr": "1",
    "super.users": options.sasl ? "User:admin" : "User:ANONYMOUS",
    "fault.injection.enable": String(options.faults ?? false),
    // The data is deleted when the cluster stops.
    "write.caching": "true",
  };
  const brokers = ports.map((port) => `${LOOPBACK}:${port}`);
  const bootstrapServers = brokers.join();
  const client: Record<string, string> = {
    "bootstrap.servers": bootstrapServers,
    "security.protocol": protocol,
  };
  const env: Record<string, string> = {
    KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
    SPRING_KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
    KQ_BOOTSTRAP_SERVER: bootstrapServers,
    KAFKA_SECURITY_PROTOCOL: protocol,
  };
  let tls: ClusterInfo["tls"];
  if (options.tls) {
    const { makeAuthority } = await import(
      "../../platform/security/tls/issue.ts"
    );
    const validity = {
      validFromMs: host.clock.wallMs() - DAY_MS,
      validToMs: host.clock.wallMs() + CERTIFICATE_DAYS * DAY_MS,
    };
    const ca = makeAuthority(host, { name: "kq test CA", ...validity });
    const hosts = ["localhost", LOOPBACK];
    const server = ca.issue({ name: hosts[0], hosts, ...validity });
    tls = { ca: ca.certificate, caFile: write("ca.crt", ca.certificate) };
    for (const config of [defaults, client]) {
      config["ssl.truststore.type"] = "PEM";
      config["ssl.truststore.location"] = tls.caFile;
    }
    defaults["ssl.keystore.type"] = "PEM";
    defaults["ssl.keystore.location"] = write(
      "server.pem",
      server.privateKey + server.certificate,
    );
    env.KAFKA_SSL_CA_LOCATION = tls.caFile;
  }
  let sasl: ClusterInfo["sasl"];
  if (options.sasl) {
    const password = encodeHex(host.randomBytes(16));
    const jaas =
      `${PLAIN_MODULE} required username="admin" password="${password}"`;
    sasl = { mechanism: "plain", username: "admin", password };
    defaults["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512";
    defaults["sasl.mechanism.inter.broker.protocol"] = "PLAIN";
    defaults[`listener.name.${protocol.toLowerCase()}.plain.sasl.jaas.config`] =
      `${jaas} user_admin="${password}";`;
    client["sasl.mechanism"] = env.KAFKA_SASL_MECHANISM = "PLAIN";
    client["sasl.jaas.config"] = `${jaas};`;
    env.KAFKA_SASL_USERNAME = sasl.username;
    env.KAFKA_SASL_PASSWORD = password;
  }
  env.KAFKA_CLIENT_PROPERTIES = write(
    "client.properties",
    Object.entries(client).map(([key, text]) => `${key}=${text}\n`).join(""),
  );
  const clientConfig = client;
  return {
    info: {
      bootstrapServers,
      brokers,
      clientConfig,
      env,
      sasl,
      tls,
      directory,
    },
    protocol,
    defaults: new Map(Object.entries(defaults)),
  };
}
