// The credentials with which a client, or a broker acting as a client, authenticates,
// and how the exchange starts.

import {
  decodeBase64,
  decodeUtf8Lossy,
  encodeBase64,
  encodeUtf8,
} from "../../base/bytes.ts";
import { ConfigError } from "../../config/config_error.ts";
import { Secret } from "../../config/secret.ts";
import type { ClientHost } from "../../host/host.ts";
import type { AssertionFields } from "./assertion.ts";
import {
  documentAt,
  type DocumentRequest,
  HttpStatusError,
} from "./documents.ts";
import type { SaslClient } from "./mechanism.ts";
import { BearerClient } from "./oauthbearer.ts";
import { plainClient } from "./plain.ts";
import { ScramClient } from "./scram_client.ts";
import { scramMechanism } from "./scram_credential.ts";
import { type Token, TokenCache } from "./token_cache.ts";
import { LOGIN_PREFIX, unsecuredIssuer } from "./unsecured_jwt.ts";

/** The SASL credentials with which a client or broker authenticates itself. */
export interface OwnLogin {
  readonly mechanism: string;
  /** For messages; with a token, only the server knows the user. */
  readonly user: string;
  /** Begins an exchange. A mechanism may sign the server's `address`, which is `HOST:PORT`. */
  begin(host: ClientHost, address?: string): Promise<SaslClient>;
}

/** The mechanisms that kq's clients know. */
export const CLIENT_MECHANISMS = [
  "PLAIN",
  "SCRAM-SHA-256",
  "SCRAM-SHA-512",
  "OAUTHBEARER",
  "GSSAPI",
];

export interface PasswordLogin {
  readonly mechanism: string;
  readonly user: string;
  readonly password: Secret;
  /** True if they are a delegation token's id and secret. */
  readonly isToken: boolean;
}

/** Credentials from a user name and password. */
export function passwordLogin(login: PasswordLogin): OwnLogin {
  const { mechanism, user, password, isToken } = login;
  const scram = scramMechanism(mechanism);
  return {
    mechanism,
    user,
    begin: (host) =>
      Promise.resolve(
        scram === undefined ? plainClient(user, password) : new ScramClient({
          mechanism: scram,
          user,
          password,
          isToken,
          randomBytes: (count) => host.randomBytes(count),
        }),
      ),
  };
}

/** Credentials from a token that the caller already has. */
export function tokenLogin(token: Secret): OwnLogin {
  return {
    mechanism: "OAUTHBEARER",
    user: "the token's owner",
    begin: () => Promise.resolve(new BearerClient(token)),
  };
}

export interface TokenSource {
  /** The token's source: a file, or an issuer that returns it for the id and secret. */
  readonly address: string | null;
  readonly clientId: string | null;
  readonly clientSecret: Secret | null;
  readonly scope: string | null;
  /** Replaces the secret. */
  readonly assertion?: AssertionFields | null;
  /** Includes the `ssl.*` options for the connection to the issuer. */
  readonly options: ReadonlyMap<string, string>;
}

/**
 * Authentication with a token. A token file is read each time; an issuer's token is cached.
 *
 * @throws {ConfigError} If the configuration names no token source.
 */
export function bearerLogin(source: TokenSource): OwnLogin {
  const { address, clientId } = source;
  const key = "sasl.oauthbearer.token.endpoint.url";
  if (address === null) {
    throw new ConfigError(
      `${key}: expected a token file (file:///PATH) or the URL of a token ` +
        "endpoint, got none",
      { key },
    );
  }
  const extensions = extensionsOf(source.options, "extension_");
  const cache = new TokenCache();
  return {
    mechanism: "OAUTHBEARER",
    user: clientId ?? "the token's owner",
    begin: async (host) => {
      const load = async (): Promise<Token> => {
        const read = documentAt(
          host,
          key,
          address,
          await tokenRequest(source, host),
        );
        const text = decodeUtf8Lossy(
          await read().catch((error) => {
            // Retrying does not help against these.
            if (
              !(error instanceof HttpStatusError) ||
              ![400, 401, 403].includes(error.status)
            ) throw error;
            throw new ConfigError(
              `${key}: ${error.message}: check the client id, ${
                source.assertion ? "assertion" : "secret"
              } and scope`,
              { key },
            );
          }),
        ).trim();
        const token = tokenIn(text, key);
        const lifetimeMs = /^file:/i.test(address)
          ? 0
          : lifetimeOf(text, token, host.clock.wallMs());
        return { value: new Secret(token), lifetimeMs };
      };
      return new BearerClient(await cache.get(host.clock, load), extensions);
    },
  };
}

async function tokenRequest(
  { clientId, clientSecret, scope, options, assertion }: TokenSource,
  host: ClientHost,
): Promise<DocumentRequest> {
  const form = new URLSearchParams({
    grant_type: "client_credentials",
    ...await assertion?.(host),
  });
  if (scope !== null) form.set("scope", scope);
  if (form.has("client_assertion") && clientId) form.set("client_id", clientId);
  if (assertion) return { options, form };
  const pair = `${clientId ?? ""}:${clientSecret?.reveal() ?? ""}`;
  const headers = { Authorization: `Basic ${encodeBase64(encodeUtf8(pair))}` };
  return { options, form, headers };
}

/**
 * Authentication with an unsecured token, which is created for each exchange.
 *
 * @param key The JAAS setting, for errors.
 * @throws {ConfigError} If the `unsecuredLogin*` options are invalid.
 */
export function unsecuredLogin(
  options: ReadonlyMap<string, string>,
  key: string,
): OwnLogin {
  const issue = unsecuredIssuer(options, key);
  const extensions = extensionsOf(options, `${LOGIN_PREFIX}Extension_`);
  return {
    mechanism: "OAUTHBEARER",
    user: "the token's owner",
    begin: ({ clock }) =>
      Promise.resolve(
        new BearerClient(new Secret(issue(clock.wallMs())), extensions),
      ),
  };
}

/** Extracts the token from text that is either the token itself or the issuer's response. */
function tokenIn(text: string, key: string): string {
  if (!text.startsWith("{")) return text;
  try {
    const { access_token } = JSON.parse(text);
    if (typeof access_token === "string") return access_token;
  } catch {
    // Reported below, without anything that may be secret.
  }
  throw new ConfigError(`${key}: the response has no access_token`, { key });
}

/**
 * The credentials that the options of a JAAS config specify.
 *
 * @param key The JAAS setting, for errors.
 * @param address `sasl.oauthbearer.token.endpoint.url`.
 * @throws {ConfigError} If they name no user or no password.
 */
export function ownLogin(
  mechanism: string,
  options: ReadonlyMap<string, string>,
  key: string,
  address: string | null,
): OwnLogin {
  if (mechanism === "OAUTHBEARER") {
    const secret = options.get("clientSecret");
    return bearerLogin({
      address,
      options,
      clientId: options.get("clientId") ?? null,
      clientSecret: secret === undefined ? null : new Secret(secret),
      scope: options.get("scope") ?? null,
    });
  }
  const user = options.get("username");
  const password = options.get("password");
  if (!user || !password) {
    throw new ConfigError(
      `${key}: expected username="…" password="…" to authenticate with ` +
        `${mechanism}, got no ${user ? "password" : "username"}`,
      { key },
    );
  }
  return passwordLogin({
    mechanism,
    user,
    password: new Secret(password),
    isToken: options.get("tokenauth")?.toLowerCase() === "true",
  });
}

/** The SASL extensions in a JAAS line: the options whose names have this prefix. */
function extensionsOf(
  options: ReadonlyMap<string, string>,
  prefix: string,
): Map<string, string> {
  return new Map(
    [...options].filter(([key]) => key.startsWith(prefix)).map(
      ([key, text]) => {
        const name = key.slice(prefix.length);
        if (
          /^(?!auth$)[A-Za-z]+$/.test(name) && /^[\x20-\x7e\t\r\n]+$/.test(text)
        ) return [name, text];
        throw new ConfigError(
          `${key}: expected a name of letters other than "auth", and a printable ASCII value`,
        );
      },
    ),
  );
}

/** From the `exp` claim of a JWT, or else from `expires_in` of the issuer's response. */
function lifetimeOf(response: string, token: string, nowMs: number): number {
  const field = (json: () => string, name: string) => {
    try {
      return Number(JSON.parse(json())[name]) * 1000;
    } catch {
      return NaN;
    }
  };
  const claims = () => {
    const text = token.split(".")[1].replaceAll("-", "+").replaceAll("_", "/");
    return decodeUtf8Lossy(
      decodeBase64(text.padEnd(Math.ceil(text.length / 4) * 4, "=")),
    );
  };
  return field(claims, "exp") - nowMs || field(() => response, "expires_in") ||
    0;
}
