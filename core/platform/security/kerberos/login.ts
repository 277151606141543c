// Kerberos credentials from the options of Java's Krb5LoginModule. The system's library
// is loaded at the first authentication.
//
// Source: the JDK's documentation of Krb5LoginModule.

import { decodeUtf8Lossy } from "../../base/bytes.ts";
import { ConfigError } from "../../config/config_error.ts";
import { jaasPath } from "../../config/system_properties.ts";
import type { ClientHost } from "../../host/host.ts";
import { parseJaasFile } from "../sasl/jaas.ts";
import { KERBEROS_MODULE } from "../sasl/jaas_logins.ts";
import type { OwnLogin } from "../sasl/own_login.ts";
import type { KerberosCredentials } from "./environment.ts";

const SERVICE_KEY = "sasl.kerberos.service.name";
const DEFAULT_SERVICE = "kafka";
const CLIENT_SECTION = "KafkaClient";
const UNKNOWN_USER = "the ticket's owner";

interface ServiceConfig {
  readonly [SERVICE_KEY]: string | null;
  readonly "client.dns.lookup"?: string;
}

/** @throws {ConfigError} If the options ask for a password prompt. */
export function jaasCredentials(
  options: ReadonlyMap<string, string>,
  key: string,
): KerberosCredentials {
  const pathIf = (flag: string, name: string): string | null =>
    options.get(flag)?.toLowerCase() === "true"
      ? options.get(name)?.replace(/^file:(\/\/)?/, "") ?? ""
      : null;
  const keytab = pathIf("useKeyTab", "keyTab");
  const ticketCache = pathIf("useTicketCache", "ticketCache");
  if (keytab === null && ticketCache === null) {
    throw new ConfigError(
      `${key}: expected useKeyTab=true keyTab="…" principal="…", or useTicketCache=true, got neither`,
      { key },
    );
  }
  return { principal: options.get("principal") ?? null, keytab, ticketCache };
}

/**
 * The first component of the brokers' principals.
 *
 * @throws {ConfigError} If the setting and the JAAS option differ.
 */
export function serviceNameOf(
  config: ServiceConfig,
  options?: ReadonlyMap<string, string>,
): string {
  const setting = config[SERVICE_KEY];
  const option = options?.get("serviceName");
  if (setting && option && setting !== option) {
    throw new ConfigError(
      `${SERVICE_KEY}: expected ${
        JSON.stringify(option)
      }, as the JAAS option serviceName says, got ${JSON.stringify(setting)}`,
      { key: SERVICE_KEY },
    );
  }
  return option || setting || DEFAULT_SERVICE;
}

/** Authenticates to the principal `SERVICE/HOST` of each broker. */
export function kerberosLogin(
  credentials: KerberosCredentials,
  service: string,
  dnsLookup?: string,
): OwnLogin {
  return {
    mechanism: "GSSAPI",
    user: credentials.principal ?? UNKNOWN_USER,
    begin: async (host, address = "") => {
      const { initiatorOf } = await import("./initiator.ts");
      const initiator = await initiatorOf(host, credentials);
      return await initiator.begin(
        service,
        address.replaceAll(/^\[|\.?\]?:\d+$/g, "").toLowerCase(),
        dnsLookup === "resolve_canonical_bootstrap_servers_only",
      );
    },
  };
}

/** For a client whose settings have no credentials: those of Java's JAAS file, or else the ticket from kinit. */
export function defaultKerberosLogin(config: ServiceConfig): OwnLogin {
  let login: OwnLogin | undefined;
  return {
    mechanism: "GSSAPI",
    user: UNKNOWN_USER,
    begin: async (host, address) => {
      if (login === undefined) {
        const options = clientSection(host) ??
          new Map([["useTicketCache", "true"]]);
        login = kerberosLogin(
          jaasCredentials(options, CLIENT_SECTION),
          serviceNameOf(config, options),
          config["client.dns.lookup"],
        );
      }
      return await login.begin(host, address);
    },
  };
}

function clientSection(
  host: ClientHost,
): ReadonlyMap<string, string> | undefined {
  const path = jaasPath({ process: { env: (name) => host.env?.(name) } }, [
    "KAFKA_OPTS",
  ]);
  if (path === undefined) return undefined;
  return parseJaasFile(decodeUtf8Lossy(host.readFile(path)), path).get(
    CLIENT_SECTION,
  )
    ?.find(({ module }) => module === KERBEROS_MODULE)?.options;
}
