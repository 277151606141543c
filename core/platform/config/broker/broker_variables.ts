// Reads broker settings from environment variables, as Apache Kafka's container images
// do: KAFKA_LOG_DIRS is log.dirs; two underscores stand for one, three for a dash.

import { brokerConfig } from "./broker_config.ts";
import type { Setting } from "../coordinator/coordinator_config_load.ts";
import { brokerKeyEffect } from "./broker_checks.ts";

const PREFIX = "KAFKA_";
const BITNAMI_PREFIX = "KAFKA_CFG_";
const SEPARATORS = [".", "_", "-"];

/** Variables of Java and of Apache Kafka's scripts. */
const OF_JAVA = /_OPTS$|_LOG4J_|^KAFKA_(VERSION|HOME|DEBUG|JMX_HOSTNAME)$/;
/** Variables that Kubernetes sets for each service whose name begins with kafka. */
const OF_SERVICES = /_SERVICE_(HOST$|PORT)|_PORT_\d+_(TCP|UDP)/;

/** The settings among variables, each with its variable's name as its source. */
export function settingsOfVariables(
  variables: Iterable<readonly [name: string, text: string]>,
): Setting[] {
  // A few setting names have upper-case letters.
  const known = new Map(
    [...brokerConfig.keys].map((key) => [key.toLowerCase(), key]),
  );
  const all = [...variables];
  // The images pass this one to `kafka-storage format`. A KAFKA_ variable wins over it.
  const clusterId = all.filter(([name]) => name === "CLUSTER_ID")
    .map(([source, text]) => ({ key: "cluster.id", text, source }));
  const settings = all.filter(([name, text]) =>
    name.startsWith(PREFIX) && !OF_JAVA.test(name) && !OF_SERVICES.test(name) &&
    !(name.endsWith("_PORT") && /^(tcp|udp):\/\//.test(text))
  ).sort(([a], [b]) =>
    // The later setting wins. If an image is replaced, only the variables that it reads get here.
    Number(a.startsWith(BITNAMI_PREFIX)) - Number(b.startsWith(BITNAMI_PREFIX))
  ).map(([name, text]) => {
    const prefix = name.startsWith(BITNAMI_PREFIX) ? BITNAMI_PREFIX : PREFIX;
    const spelled = name.slice(prefix.length).toLowerCase()
      .replaceAll(/_{1,3}/g, ({ length }) => SEPARATORS[length - 1]);
    // Bitnami's image keeps the underscore of these two listener names.
    const key = known.get(spelled) ??
      (brokerKeyEffect(spelled) === "unknown"
        ? spelled.replace(
          /^(listener\.name\.sasl)\.(ssl|plaintext)\./,
          "$1_$2.",
        )
        : spelled);
    return { key, text, source: name };
  });
  return [...clusterId, ...settings];
}
