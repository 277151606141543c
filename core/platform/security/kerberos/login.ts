// Kerberos credentials from the options of Java's Krb5LoginModule. The system's library
// is loaded at the first authentication.
//
// Source: the JDK's documentation of Krb5LoginModule.

import { ConfigError } from "../../config/config_error.ts";
import type { OwnLogin } from "../sasl/own_login.ts";

/** Where a principal's tickets come from. With both sources, a valid ticket in the cache wins. */
export interface KerberosCredentials {
  /** `null`: the principal of the cache, or the first one of the keytab. */
  readonly principal: string | null;
  /** `null` for none, and `""` for the system's default. */
  readonly keytab: string | null;
  /** `null` for none, and `""` for the system's default. */
  readonly ticketCache: string | null;
}

const SERVICE_KEY = "sasl.kerberos.service.name";
const DEFAULT_SERVICE = "kafka";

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
  config: { readonly [SERVICE_KEY]: string | null },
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
): OwnLogin {
  return {
    mechanism: "GSSAPI",
    user: credentials.principal ?? "the ticket's owner",
    begin: async (host, address = "") => {
      const { initiatorOf } = await import("./initiator.ts");
      const initiator = await initiatorOf(host, credentials);
      return await initiator.begin(
        service,
        address.replaceAll(/^\[|\.?\]?:\d+$/g, "").toLowerCase(),
      );
    },
  };
}
