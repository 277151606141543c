// What the SQL server, the schema registry and the REST server share: their address, TLS and authentication.

import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";
import { readClientConfig } from "../../client/client_settings.ts";
import { adminConfig } from "../../platform/config/client/client_config.ts";
import { Secret } from "../../platform/config/secret.ts";
import { passwordJaasLine } from "../../platform/security/sasl/jaas_logins.ts";
import type { Address } from "../../platform/host/host.ts";
import { Logins } from "../../processing/sql/server/authentication.ts";
import { UserTopics } from "./user_topics.ts";
import type { Logger } from "../../platform/logging/logger.ts";
import type { ServerKeys } from "../../platform/security/tls/server_keys.ts";
import type { FlagValues } from "../cli/args/flags.ts";
import { strimzi } from "../../platform/monitor/kafka_names.ts";
import { mbeanSeries, type Series } from "../../platform/monitor/prometheus.ts";
import { certificateRows } from "../../platform/security/tls/certificate_mbeans.ts";

export const hostNameFlags = {
  "host-name": {
    kind: "text",
    many: true,
    value: "NAME",
    doc: "A DNS name that clients use for this server",
  },
} as const;

export const anonymousFlags = {
  anonymous: {
    kind: "switch",
    doc: "Do not authenticate clients: all have the server's permissions",
  },
} as const;

export const userMechanismFlags = {
  "user-mechanism": {
    kind: "choice",
    of: ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"],
    value: "MECHANISM",
    doc:
      "The SASL mechanism of the server's users, if it is not the server's own",
  },
} as const;

/** The client settings that hold a private key for mTLS. */
const PRIVATE_KEYS = [
  "ssl.keystore.location",
  "ssl.keystore.key",
  "ssl.key.location",
  "ssl.key.pem",
];

/** As the client reads it. */
function protocolOf(config: ReadonlyMap<string, string>): string {
  return config.get("security.protocol")?.trim().toUpperCase() ?? "";
}

/** The server's credentials that its clients cannot log in with; `null` if it has none. */
function unsharedCredentials(
  config: ReadonlyMap<string, string>,
  registries: readonly URL[] | null,
): string | null {
  if (
    protocolOf(config) === "SSL" &&
    PRIVATE_KEYS.some((key) => config.get(key))
  ) return "client certificate";
  return registries?.some(({ username }) => username !== "")
    ? "schema registry password"
    : null;
}

interface LoginFlags {
  readonly anonymous: boolean;
  readonly "user-mechanism"?: string;
}

/**
 * The SASL mechanism with which the server's clients log in; `null` if they need not.
 *
 * @param registries The schema registry that the server uses for its clients, if any.
 * @throws {UsageError} If clients would get the server's credentials without a login or `--anonymous`.
 */
export function userMechanismOf(
  config: ReadonlyMap<string, string>,
  { anonymous, "user-mechanism": userMechanism }: LoginFlags,
  registries: readonly URL[] | null,
  takesTokens = false,
): string | null {
  if (anonymous || !protocolOf(config).startsWith("SASL_")) {
    const credentials = anonymous
      ? null
      : unsharedCredentials(config, registries);
    if (credentials !== null) {
      throw new UsageError(
        `every client of this server could use its ${credentials} without a login: ` +
          "connect to the cluster with SCRAM or PLAIN, so that clients log in, or allow it with --anonymous",
      );
    }
    if (userMechanism === undefined) return null;
    throw new UsageError(
      "--user-mechanism needs a SASL connection to the cluster, and cannot be used with --anonymous",
    );
  }
  const mechanism = (userMechanism ?? config.get("sasl.mechanisms") ??
    config.get("sasl.mechanism") ?? "GSSAPI").trim().toUpperCase();
  if (takesTokens && mechanism === "OAUTHBEARER") return mechanism;
  if (/GSSAPI|OAUTH|AWS_MSK_IAM/.test(mechanism)) {
    throw new UsageError(
      `clients authenticate with a user name and password, which ${mechanism} ` +
        "does not support: use SCRAM, PLAIN or --anonymous",
    );
  }
  return mechanism;
}

/** How the server's clients log in. See `userMechanismOf`. */
export function loginsOf(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  flags: LoginFlags & { readonly timeout: number | undefined },
  registries: readonly URL[] | null = null,
): Logins | null {
  const mechanism = userMechanismOf(config, flags, registries);
  if (mechanism === null) return null;
  // The server's sasl.username and sasl.password would win over a user's JAAS config.
  const shared = [...config].filter(([key]) => !key.startsWith("sasl."));
  return new Logins(
    (user, password) =>
      new UserTopics(
        context,
        new Map([...shared, ["sasl.mechanism", mechanism], [
          "sasl.jaas.config",
          passwordJaasLine(mechanism, user, new Secret(password)),
        ]]),
        flags.timeout,
        user,
      ),
    context.host.clock,
  );
}

export const httpsFlags = {
  keystore: {
    kind: "text",
    value: "FILE",
    doc:
      "Serve HTTPS with this keystore: PEM, PKCS12 or JKS (KQ_KEYSTORE_PASSWORD)",
  },
  certificate: {
    kind: "text",
    value: "FILE",
    doc: "The certificate chain in PEM, if --keystore has only the private key",
  },
} as const;

/** The server's keys, which follow their files until they are closed; `null` without HTTPS. */
export async function servedKeys(
  context: CommandContext,
  { keystore: path, certificate }: FlagValues<typeof httpsFlags>,
  logger: Logger,
): Promise<ServerKeys | null> {
  if (path === undefined) {
    if (certificate === undefined) return null;
    throw new UsageError("--certificate needs --keystore with the private key");
  }
  const { ServerKeys } = await import(
    "../../platform/security/tls/server_keys.ts"
  );
  const password = context.process.env("KQ_KEYSTORE_PASSWORD");
  const config = readClientConfig(adminConfig, {
    "bootstrap.servers": "",
    ...certificate === undefined
      ? { "ssl.keystore.location": path }
      : { "ssl.key.location": path, "ssl.certificate.location": certificate },
    "ssl.keystore.type": /\.jks$/i.test(path)
      ? "JKS"
      : /\.(p12|pfx)$/i.test(path)
      ? "PKCS12"
      : "PEM",
    ...password ? { "ssl.keystore.password": password } : {},
  });
  return await ServerKeys.open({
    host: context.host,
    name: "HTTP",
    config: () => config,
    clientCertificate: "none",
    rules: {},
    logger,
  });
}

/** The expiry of the server's certificate, under the same names as on a broker. */
export function certificateSeries(keys: ServerKeys | null): Series[] {
  if (keys === null) return [];
  const rows = certificateRows(keys.options.host.clock, () => [keys]);
  return mbeanSeries([...rows], strimzi.naming);
}

export function listenAddress(text: string): Address {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(text) ?? [];
  if (Number(port) <= 65_535) return { host, port: Number(port) };
  throw new UsageError(`--listen: expected HOST:PORT, got ${text}`);
}
