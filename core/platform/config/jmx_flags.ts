// The JVM flags that protect a JMX port. Each one is honored, or stops the start.

import { ConfigError } from "./config_error.ts";
import type { MonitorConfig } from "./monitor_rows.ts";

/** `-Dkey=value` flags, by key. */
export type JvmFlags = ReadonlyMap<string, string>;

export const JMX = "com.sun.management.jmxremote";
const JMX_TLS = "listener.name.jmx.ssl.";

/** The JVM's own stores, which its JMX agent uses, each with the setting that replaces it. */
const JVM_STORES = {
  keyStore: "keystore.location",
  keyStoreType: "keystore.type",
  keyStorePassword: "keystore.password",
  trustStore: "truststore.location",
  trustStoreType: "truststore.type",
  trustStorePassword: "truststore.password",
};

/** They name files of Java's own, which may ask for anything. */
const UNSUPPORTED = [
  "com.sun.management.config.file",
  `${JMX}.login.config`,
  `${JMX}.ssl.config.file`,
];

function isOn(flags: JvmFlags, name: string): boolean {
  return flags.get(`${JMX}.${name}`)?.toLowerCase() === "true";
}

/** The broker settings that do what the flags ask for. A coordinator has only those of `jmx.*`. */
export function jmxSettings(flags: JvmFlags): Map<string, string> {
  const settings = new Map<string, string>();
  const derive = (key: string, text: string | undefined) =>
    text !== undefined && settings.set(key, text);
  if (isOn(flags, "ssl")) {
    derive("jmx.ssl", "true");
    for (const [option, key] of Object.entries(JVM_STORES)) {
      derive(JMX_TLS + key, flags.get(`javax.net.ssl.${option}`));
    }
    // The JVM opens the private key with the store's password.
    derive(
      `${JMX_TLS}key.password`,
      flags.get("javax.net.ssl.keyStorePassword"),
    );
    if (isOn(flags, "ssl.need.client.auth")) {
      derive(`${JMX_TLS}client.auth`, "required");
    }
  }
  if (flags.get(`${JMX}.authenticate`) !== "false") {
    derive("jmx.password.file", flags.get(`${JMX}.password.file`));
    derive("jmx.access.file", flags.get(`${JMX}.access.file`));
  }
  return settings;
}

/**
 * For a server whose JMX port is on.
 *
 * @param texts All its settings.
 * @throws {ConfigError} If the port would have less protection than the flags ask for.
 */
export function checkJmxFlags(
  flags: JvmFlags,
  config: MonitorConfig,
  texts: ReadonlyMap<string, string>,
): void {
  const reject = (flag: string, fix: string): never => {
    throw new ConfigError(
      `the JVM flag -D${flag} asks for protection that the JMX port would not have: ${fix}, or turn JMX off`,
    );
  };
  for (const flag of UNSUPPORTED) {
    if (flags.has(flag)) {
      reject(flag, "replace it with jmx.password.file and jmx.ssl");
    }
  }
  if (isOn(flags, "authenticate") && !config["jmx.password.file"]) {
    reject(`${JMX}.authenticate`, "set jmx.password.file");
  }
  if (!isOn(flags, "ssl")) return;
  if (!config["jmx.ssl"]) reject(`${JMX}.ssl`, "set jmx.ssl=true");
  if (
    isOn(flags, "ssl.need.client.auth") &&
    texts.get(`${JMX_TLS}client.auth`) !== "required"
  ) {
    reject(
      `${JMX}.ssl.need.client.auth`,
      `on a broker, set ${JMX_TLS}client.auth=required`,
    );
  }
}
