// What the SQL server and the schema registry share: their address, TLS and authentication.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { readClientConfig } from "../../core/client/client_settings.ts";
import { adminConfig } from "../../core/platform/config/client/client_config.ts";
import type { Address } from "../../core/platform/host/host.ts";
import type { TlsServer } from "../../core/platform/host/tls/tls.ts";
import { Logins } from "../../core/processing/sql/server/authentication.ts";
import { UserTopics } from "./user_topics.ts";

export function loginsOf(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  { anonymous, timeout }: {
    readonly anonymous: boolean;
    readonly timeout: number | undefined;
  },
): Logins | null {
  if (anonymous || !/^SASL_/i.test(config.get("security.protocol") ?? "")) {
    return null;
  }
  if (/OAUTH/i.test(config.get("sasl.mechanism") ?? "")) {
    throw new UsageError(
      "clients authenticate with a user name and password, which OAUTHBEARER " +
        "does not support: use SCRAM, PLAIN or --anonymous",
    );
  }
  const shared = [...config].filter(([key]) => key !== "sasl.jaas.config");
  return new Logins(
    (user, password) =>
      new UserTopics(
        context,
        new Map([...shared, ["sasl.username", user], [
          "sasl.password",
          password,
        ]]),
        timeout,
      ),
    context.host.clock,
  );
}

export async function servedTls(
  context: CommandContext,
  path: string | undefined,
): Promise<TlsServer | null> {
  if (path === undefined) return null;
  const { tlsServerOf } = await import(
    "../../core/platform/security/tls/server_tls.ts"
  );
  const password = context.process.env("KQ_KEYSTORE_PASSWORD");
  const config = readClientConfig(adminConfig, {
    "bootstrap.servers": "",
    "ssl.keystore.location": path,
    "ssl.keystore.type": /\.jks$/i.test(path)
      ? "JKS"
      : /\.(p12|pfx)$/i.test(path)
      ? "PKCS12"
      : "PEM",
    ...password ? { "ssl.keystore.password": password } : {},
  });
  return await tlsServerOf("of SQL", config, "none", context.host);
}

export function listenAddress(text: string): Address {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(text) ?? [];
  if (Number(port) <= 65_535) return { host, port: Number(port) };
  throw new UsageError(`--listen: expected HOST:PORT, got ${text}`);
}
