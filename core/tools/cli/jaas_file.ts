// The JAAS file that Java programs are given through JVM options in the environment:
//
//   KAFKA_OPTS=-Djava.security.auth.login.config=/etc/kafka/jaas.conf
//
// A user who starts kq in place of such a program still has that variable set.

import { ConfigError } from "../../platform/config/config_error.ts";
import { Secret } from "../../platform/config/secret.ts";
import type { DigestLogin } from "../../platform/security/sasl/digest_md5.ts";
import { parseJaasFile } from "../../platform/security/sasl/jaas.ts";
import type { JaasSections } from "../../platform/security/sasl/jaas_logins.ts";
import type { CommandContext } from "./command.ts";
import { readNamedFile, textOf } from "./read_text.ts";
import { UsageError } from "./usage_error.ts";
import type { Setting } from "../../platform/config/coordinator/coordinator_config_load.ts";
import { isServerProperty } from "../../platform/config/coordinator/server_properties.ts";
import {
  jaasPath,
  systemProperties,
} from "../../platform/config/system_properties.ts";
import { JMX, type JvmFlags } from "../../platform/config/jmx_flags.ts";

const ZOOKEEPER_SASL = "zookeeper.sasl.client";

/** The flags that a JVM would get from the scripts of Kafka or, with its variables, of ZooKeeper. */
export function jvmFlags(
  context: Pick<CommandContext, "process">,
  variables: readonly string[] = ["KAFKA_OPTS"],
): JvmFlags {
  return new Map(
    systemProperties(context, ["KAFKA_JMX_OPTS", ...variables]).map((
      { key, text },
    ) => [key, text]),
  );
}

/** Like `jvmFlags`, plus the flags that zkServer.sh derives from its own variables. */
export function zookeeperJvmFlags(
  context: Pick<CommandContext, "process">,
): JvmFlags {
  const own = [["JMXAUTH", "authenticate"], ["JMXSSL", "ssl"]].flatMap(
    ([name, flag]) => {
      const text = context.process.env(name);
      return text ? [[`${JMX}.${flag}`, text] as const] : [];
    },
  );
  return new Map([...own, ...jvmFlags(context, ZOOKEEPER_VARIABLES)]);
}

/** The server settings among the JVM flags of a ZooKeeper server. */
export function zookeeperProperties(
  context: Pick<CommandContext, "process">,
): Setting[] {
  return systemProperties(context, ZOOKEEPER_VARIABLES).filter(({ key }) =>
    isServerProperty(key)
  );
}

/** The variables from which ZooKeeper's and Apache Kafka's scripts read Java options. */
export const ZOOKEEPER_VARIABLES = [
  "KAFKA_OPTS",
  "EXTRA_ARGS",
  "SERVER_JVMFLAGS",
  "JVMFLAGS",
];

/**
 * The JAAS file's sections by name; empty if there is no such file.
 *
 * @param variables Environment variables; the last one that names a file wins.
 * @throws {UsageError} If it cannot be read.
 * @throws {ConfigError} If it is malformed.
 */
export function javaLogins(
  context: CommandContext,
  variables: readonly string[] = ["KAFKA_OPTS"],
): JaasSections {
  const path = jaasPath(context, variables);
  if (path === undefined) return new Map();
  const sections = new Map(
    parseJaasFile(textOf(readNamedFile(context, path), path), path),
  );
  const usesSasl = jvmFlags(context, variables).get(ZOOKEEPER_SASL) ?? "true";
  const module = sections.get("Client")?.[0]?.module ?? "";
  // A password stays in use despite the flag: earlier releases sent it, so ACLs may depend on it.
  if (usesSasl.toLowerCase() !== "true" && !PASSWORD_MODULES.test(module)) {
    sections.delete("Client");
  }
  return sections;
}

/** For a warning, which leaves the report of an unusable JAAS file to the check of the listeners. */
export function loginsOrNone(read: () => JaasSections): JaasSections {
  try {
    return read();
  } catch (error) {
    if (error instanceof ConfigError || error instanceof UsageError) {
      return new Map();
    }
    throw error;
  }
}

const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule";
/** ZooKeeper reads its DIGEST-MD5 passwords from the options of any of these. */
export const PASSWORD_MODULES = /\.(Digest|Plain|Scram)LoginModule$/;

/**
 * The credentials with which Java clients authenticate to a coordinator: section
 * `Client`, or another.
 *
 * @throws {UsageError} If they use an unsupported mechanism.
 */
export function coordinatorLogin(
  sections: JaasSections,
  section = "Client",
): DigestLogin | null {
  const [entry] = sections.get(section) ?? [];
  if (entry === undefined) return null;
  const { module, options } = entry;
  const user = options.get("username");
  const password = options.get("password");
  if (PASSWORD_MODULES.test(module) && user && password) {
    return { user, password: new Secret(password) };
  }
  throw new UsageError(
    `logins of section ${section}: expected ${DIGEST} with username and password, ` +
      `got ${module}` +
      (section === "Client"
        ? `; to connect without SASL, add -D${ZOOKEEPER_SASL}=false to the JVM flags`
        : ""),
  );
}
