// How the console's commands connect to the cluster: like any client, through a
// listener, with the visitor's own credentials or with none. They never have the
// broker's keys or passwords, so they can do no more than the visitor could.

import type { BrokerConfig } from "../../../platform/config/broker/broker_config.ts";
import { Secret } from "../../../platform/config/secret.ts";
import {
  type Call,
  type CallFlags,
  CONSOLE_CLIENT_ID,
  wordsOf,
} from "../../../platform/base/command_call.ts";
import { passwordJaasLine } from "../../../platform/security/sasl/jaas_logins.ts";
import { type HttpUser, takesTokens } from "../../auth/http_users.ts";
import { type Job, TOKEN_PATH } from "./runner_orders.ts";
import { USES_SCHEMAS } from "./call.ts";

/** A broker listener, as a client uses it. */
export interface WayIn {
  readonly listener: string;
  readonly securityProtocol: string;
  /** `HOST:PORT` as it is advertised. */
  readonly address: string;
  /** The configuration as it applies to this listener. */
  readonly config: BrokerConfig;
}

/** The trust settings; none of them is a credential. */
const TRUST_KEYS = [
  "ssl.endpoint.identification.algorithm",
  "ssl.truststore.certificates",
  "ssl.truststore.location",
  "ssl.truststore.password",
  "ssl.truststore.type",
] as const;

/** The listener for a user, or for an unauthenticated visitor; `undefined` if none accepts them. */
export function wayInOf(
  ways: readonly WayIn[],
  user: HttpUser | null,
): WayIn | undefined {
  if (user !== null) {
    return ways.find(({ listener }) => listener === user.way.listener);
  }
  return ways.find(({ securityProtocol, config }) =>
    securityProtocol === "PLAINTEXT" ||
    (securityProtocol === "SSL" &&
      config["ssl.client.auth"].toLowerCase() !== "required")
  );
}

/** A call with all that it needs to run. */
export function jobOf(call: Call, way: WayIn, user: HttpUser | null): Job {
  const keys = [
    `bootstrap.servers=${way.address}`,
    `client.id=${CONSOLE_CLIENT_ID}`,
    `security.protocol=${way.securityProtocol}`,
    ...trustSettings(way).map(([key, value]) => `${key}=${value}`),
    ...user === null ? [] : loginKeys(user),
  ];
  return {
    ...jobWithSettings(call, keys),
    token: user && takesTokens(user.way) ? user.secret.reveal() : undefined,
  };
}

/**
 * @param settings The client's configuration, as `KEY=VALUE` each.
 * @param registryUrl A schema registry to use in place of the topic `_schemas`.
 */
export function jobWithSettings(
  call: Call,
  settings: readonly string[],
  registryUrl?: string,
): Job {
  return {
    words: [
      ...call.command.split(" "),
      ...settings.flatMap((setting) => ["-X", setting]),
      ...registryUrl && USES_SCHEMAS.includes(call.command)
        ? [`--schema-registry=${registryUrl}`]
        : [],
      // It prints no rows.
      ...call.command === "produce" ? [] : ["--output=ndjson"],
      ...wordsOf(call),
    ],
    ...call.input !== undefined && { input: call.input },
    ...call.flags?.expect && { turn: subjectOf(call) },
  };
}

/**
 * The group, topic or principal that a change is about. Kafka cannot compare and set, so two
 * confirmations of one preview would both find its state unless they take turns.
 */
function subjectOf({ command, args = [] }: Call): string {
  const name = args[/^(config |offset import)/.test(command) ? 1 : 0] ?? "";
  return command === "topic purge" ? name.split(":")[0] : name;
}

/** The same for a shell, where the visitor's own file has the secrets. */
export function shellFlags({ address, securityProtocol }: WayIn): CallFlags {
  return {
    b: address,
    "command-config": securityProtocol !== "PLAINTEXT" && "client.properties",
  };
}

/** The client settings with which a listener's certificate is trusted. */
export function trustSettings(
  { securityProtocol, config }: WayIn,
): [key: string, value: string][] {
  if (!securityProtocol.endsWith("SSL")) return [];
  return TRUST_KEYS.flatMap((key): [string, string][] => {
    const value = config[key];
    if (value === null) return [];
    return [[key, value instanceof Secret ? value.reveal() : value]];
  });
}

function loginKeys({ name, way, secret }: HttpUser): string[] {
  return [
    `sasl.mechanism=${way.mechanism}`,
    takesTokens(way)
      ? `sasl.oauthbearer.token.endpoint.url=file://${TOKEN_PATH}`
      : `sasl.jaas.config=${passwordJaasLine(way.mechanism, name, secret)}`,
  ];
}
