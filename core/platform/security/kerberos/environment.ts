// Finds krb5.conf, keytabs and ticket caches as a Java program in this environment would.

import { systemProperties } from "../../config/system_properties.ts";
import { type ClientHost, HostError } from "../../host/host.ts";
import {
  type Kerberos,
  KerberosError,
  type KeytabEntry,
} from "../../host/kerberos.ts";
import { SaslError } from "../sasl/mechanism.ts";

const CONFIG_PROPERTY = "java.security.krb5.conf";
const LISTED_PRINCIPALS_MAX = 5;

/** Where a principal's tickets come from. With both sources, a valid ticket in the cache wins. */
export interface KerberosCredentials {
  /** `null`: the principal of the cache, or the first one of the keytab. */
  readonly principal: string | null;
  /** `null` for none, and `""` for the system's default. */
  readonly keytab: string | null;
  /** `null` for none, and `""` for the system's default. */
  readonly ticketCache: string | null;
}

/** The library, and credentials whose names are complete. */
export interface KerberosEnvironment extends KerberosCredentials {
  readonly kerberos: Kerberos;
  readonly defaultRealm: string | null;
  /** The path of krb5.conf, for messages. */
  readonly configPath: string;
}

/** @throws {SaslError} If the library or krb5.conf cannot be loaded. */
export async function openEnvironment(
  host: ClientHost,
  credentials: KerberosCredentials,
): Promise<KerberosEnvironment> {
  if (host.kerberos === undefined) {
    throw new SaslError("this host has no Kerberos library");
  }
  const properties = javaProperties(host);
  const expand = (text: string | null): string | null =>
    text &&
    text.replaceAll(/\$\{([^}]+)\}/g, (whole, name) =>
      properties.get(name) ?? whole);
  const javaPath = properties.get(CONFIG_PROPERTY) || null;
  const configPath = javaPath ?? host.env?.("KRB5_CONFIG") ?? "/etc/krb5.conf";
  const kerberos = await host.kerberos(javaPath).catch((error) => {
    throw error instanceof KerberosError ? new SaslError(error.message) : error;
  });
  try {
    // The library would ignore a missing file.
    if (javaPath !== null) host.readFile(javaPath);
    const { keytab, ticketCache } = credentials;
    const defaultRealm = kerberos.defaultRealm();
    let principal = expand(credentials.principal);
    if (principal?.includes("@") === false && defaultRealm !== null) {
      principal += `@${defaultRealm}`;
    }
    return {
      kerberos,
      defaultRealm,
      configPath,
      principal,
      keytab: keytab === "" ? kerberos.defaultKeytab() : expand(keytab),
      ticketCache: ticketCache === ""
        ? kerberos.defaultCache()
        : expand(ticketCache),
    };
  } catch (error) {
    if (!(error instanceof KerberosError || error instanceof HostError)) {
      throw error;
    }
    throw new SaslError(
      `cannot load the Kerberos configuration ${configPath}: ${error.message}`,
    );
  }
}

function javaProperties(host: ClientHost): Map<string, string | undefined> {
  const env = (name: string): string | undefined => host.env?.(name);
  return new Map([
    ["/", "/"],
    ["user.home", env("HOME")],
    ["user.name", env("USER")],
    ...systemProperties({ process: { env } }, ["KAFKA_OPTS"]).map((
      { key, text },
    ) => [key, text] as const),
  ]);
}

/**
 * The newest key of the environment's principal.
 *
 * @throws {SaslError} If the keytab cannot be read, or lacks the principal.
 */
export function newestKey(
  environment: KerberosEnvironment,
  keytab: string,
): KeytabEntry {
  let entries: KeytabEntry[];
  try {
    entries = environment.kerberos.readKeytab(keytab);
  } catch (error) {
    if (!(error instanceof KerberosError)) throw error;
    throw new SaslError(
      `cannot read the keytab ${keytab} (${error.message}): check its path and permissions`,
    );
  }
  const names = [...new Set(entries.map(({ principal }) => principal))];
  const wanted = environment.principal ?? names[0] ?? "any principal";
  const [newest] = entries.filter(({ principal }) => principal === wanted).sort(
    (a, b) => b.version - a.version,
  );
  if (newest !== undefined) return newest;
  const listed = names.slice(0, LISTED_PRINCIPALS_MAX).join(", ") || "no keys";
  throw new SaslError(
    `the keytab ${keytab} has no key for ${wanted} (it has ${listed}): correct the principal, or use that principal's keytab`,
  );
}
