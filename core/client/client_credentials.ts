// A client's SASL credentials, from its configuration: a JAAS config as in Java
// clients, or a user name and password, or a keytab, under librdkafka's setting names.

import type { AdminConfig } from "../platform/config/client/client_config.ts";
import { ConfigError } from "../platform/config/config_error.ts";
import { didYouMean } from "../platform/config/did_you_mean.ts";
import { parseJaasLine } from "../platform/security/sasl/jaas.ts";
import {
  defaultKerberosLogin,
  jaasCredentials,
  kerberosLogin,
  serviceNameOf,
} from "../platform/security/kerberos/login.ts";
import {
  KERBEROS_MODULE,
  requireModule,
} from "../platform/security/sasl/jaas_logins.ts";
import {
  bearerLogin,
  CLIENT_MECHANISMS,
  type OwnLogin,
  ownLogin,
  passwordLogin,
  unsecuredLogin,
} from "../platform/security/sasl/own_login.ts";
import {
  hasOption,
  LOGIN_PREFIX,
} from "../platform/security/sasl/unsecured_jwt.ts";
import {
  type AssertionConfig,
  assertionFields,
} from "../platform/security/sasl/assertion.ts";
import { Secret } from "../platform/config/secret.ts";
import { MSK_MECHANISM, type MskConfig, mskLogin } from "./msk_credentials.ts";

/** The settings that hold the credentials. */
export type LoginConfig =
  & { readonly "client.dns.lookup"?: string }
  & AssertionConfig
  & MskConfig
  & Pick<
    AdminConfig,
    | "https.ca.location"
    | "sasl.jaas.config"
    | "sasl.kerberos.keytab"
    | "sasl.kerberos.principal"
    | "sasl.kerberos.service.name"
    | "sasl.mechanism"
    | "sasl.mechanisms"
    | "sasl.oauthbearer.client.credentials.client.id"
    | "sasl.oauthbearer.client.credentials.client.secret"
    | "sasl.oauthbearer.header.urlencode"
    | "sasl.oauthbearer.client.id"
    | "sasl.oauthbearer.client.secret"
    | "sasl.oauthbearer.scope"
    | "sasl.oauthbearer.token.endpoint.url"
    | "sasl.password"
    | "sasl.username"
  >;

/** @throws {ConfigError} If the mechanism is not known, or no user is given. */
export function clientLogin(config: LoginConfig): OwnLogin {
  const given = config["sasl.mechanisms"] ?? config["sasl.mechanism"];
  const mechanism = given.trim().toUpperCase();
  const iam = mskLogin(mechanism, config);
  if (iam !== null) return iam;
  if (!CLIENT_MECHANISMS.includes(mechanism)) {
    const known = [...CLIENT_MECHANISMS, MSK_MECHANISM];
    throw new ConfigError(
      `sasl.mechanism: expected one of ${known.join(", ")}, got ` +
        JSON.stringify(given) + didYouMean(given, known),
      { key: "sasl.mechanism" },
    );
  }
  if (mechanism === "GSSAPI") return gssapiLogin(config);
  const user = config["sasl.username"];
  const password = config["sasl.password"];
  if (user !== null && password !== null) {
    return passwordLogin({ mechanism, user, password, isToken: false });
  }
  const address = config["sasl.oauthbearer.token.endpoint.url"];
  const key = "sasl.jaas.config";
  const line = config[key];
  if (line === null && mechanism === "OAUTHBEARER") {
    return tokenLogin(
      config,
      new Map([["ssl.ca.location", config["https.ca.location"] ?? ""]]),
    );
  }
  if (line === null) {
    throw new ConfigError(
      `${key}: expected credentials for ${mechanism}, got none: set ` +
        "sasl.username and sasl.password, or this JAAS setting",
      { key },
    );
  }
  const entry = parseJaasLine(line.reveal(), key);
  requireModule(entry, mechanism, key);
  const { options } = entry;
  if (mechanism !== "OAUTHBEARER") {
    return ownLogin(mechanism, options, key, address);
  }
  const isUnsecured = address === null && !options.has("clientId") &&
    hasOption(options, LOGIN_PREFIX);
  return isUnsecured
    ? unsecuredLogin(options, key)
    : tokenLogin(config, options);
}

/** librdkafka's keytab wins over a JAAS config, as its user name does. */
function gssapiLogin(config: LoginConfig): OwnLogin {
  const key = "sasl.jaas.config";
  const keytab = config["sasl.kerberos.keytab"] || null;
  const line = keytab === null ? config[key] : null;
  const entry = line && parseJaasLine(line.reveal(), key);
  if (config["sasl.username"] || entry && entry.module !== KERBEROS_MODULE) {
    throw mechanismError(
      `does not use ${
        config["sasl.username"] ? "sasl.username" : entry!.module
      }`,
    );
  }
  const wantsKerberos = entry || keytab || config["sasl.mechanisms"] ||
    config["sasl.kerberos.service.name"] || config["sasl.kerberos.principal"];
  if (!wantsKerberos) {
    throw mechanismError(
      "has no settings here; to use Kerberos, set sasl.kerberos.service.name=kafka",
    );
  }
  if (entry === null && keytab === null) return defaultKerberosLogin(config);
  const credentials = entry ? jaasCredentials(entry.options, key) : {
    keytab,
    principal: config["sasl.kerberos.principal"] || null,
    ticketCache: null,
  };
  return kerberosLogin(
    credentials,
    serviceNameOf(config, entry?.options),
    config["client.dns.lookup"],
  );
}

/** GSSAPI is the default, so the user has most likely forgotten to select a mechanism. */
function mechanismError(reason: string): ConfigError {
  const others = [...CLIENT_MECHANISMS, MSK_MECHANISM].filter((each) =>
    each !== "GSSAPI"
  );
  return new ConfigError(
    `sasl.mechanism: expected one of ${
      others.join(", ")
    }, got GSSAPI (Kerberos), which is also the default, and ${reason}`,
    { key: "sasl.mechanism" },
  );
}

/** @param options The options of the JAAS line. Java's settings override them, and they override librdkafka's. */
function tokenLogin(
  config: LoginConfig,
  options: ReadonlyMap<string, string>,
): OwnLogin {
  const assertion = assertionFields(config);
  const encoded = (text: string | undefined | null) =>
    text && !assertion && config["sasl.oauthbearer.header.urlencode"]
      ? new URLSearchParams([["", text]]).toString().slice(1)
      : text ?? null;
  const secret = encoded(
    config["sasl.oauthbearer.client.credentials.client.secret"]?.reveal() ??
      options.get("clientSecret") ??
      config["sasl.oauthbearer.client.secret"]?.reveal(),
  );
  return bearerLogin({
    address: config["sasl.oauthbearer.token.endpoint.url"],
    options,
    assertion,
    clientId: encoded(
      config["sasl.oauthbearer.client.credentials.client.id"] ??
        options.get("clientId") ?? config["sasl.oauthbearer.client.id"],
    ),
    clientSecret: secret === null ? null : new Secret(secret),
    scope: config["sasl.oauthbearer.scope"] ?? options.get("scope") ?? null,
  });
}
