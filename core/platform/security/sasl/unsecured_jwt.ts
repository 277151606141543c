// Kafka's unsecured OAUTHBEARER tokens: JWTs with the algorithm "none" and no signature.
// They prove nothing, so they are for tests only. JAAS options configure both sides.
//
// Source: Kafka documentation, "Unsecured Token Creation Options for SASL/OAUTHBEARER" and
// "Unsecured Token Validation Options for SASL/OAUTHBEARER"; RFC 7519, section 6.

import { encodeBase64Url, encodeUtf8 } from "../../base/bytes.ts";
import { parseJavaDouble } from "../../base/java_double.ts";
import { ConfigError } from "../../config/config_error.ts";
import type { JaasEntry } from "./jaas.ts";
import { type JwtIdentity, parseJwt, principalOf, timeOf } from "./jwt.ts";
import { SaslError } from "./mechanism.ts";
import { TokenRejection } from "./oauthbearer.ts";

type Options = JaasEntry["options"];

export const LOGIN_PREFIX = "unsecuredLogin";
export const VALIDATOR_PREFIX = "unsecuredValidator";

const DEFAULT_LIFETIME_SECONDS = 3600;
const CLAIM_OPTION = /^unsecuredLogin(String|Number|List)Claim_(.+)$/s;
/** The characters of a scope in RFC 6749, section 3.3. */
const SCOPE = /^[!#-[\]-~]+$/;

/** Whether the name of any option starts with the prefix. */
export function hasOption(options: Options, prefix: string): boolean {
  return [...options.keys()].some((name) => name.startsWith(prefix));
}

/**
 * Creates tokens from the `unsecuredLogin*` options.
 *
 * @param key The JAAS setting, for errors.
 * @throws {ConfigError} If an option is invalid, or none names the principal.
 */
export function unsecuredIssuer(
  options: Options,
  key: string,
): (nowMs: number) => string {
  const claims = new Map<string, unknown>();
  for (const [option, text] of options) {
    const [, kind, name] = CLAIM_OPTION.exec(option) ?? [];
    if (name === undefined) continue;
    if (name === "iat" || name === "exp") {
      throw invalidOption(key, option, "a claim other than iat and exp");
    }
    const value = claimValue(kind, text);
    if (value === null) throw invalidOption(key, option, "a number");
    claims.set(name, value);
  }
  const nameClaim = textOption(options, `${LOGIN_PREFIX}PrincipalClaimName`) ??
    "sub";
  const principal = claims.get(nameClaim);
  if (typeof principal !== "string" || principal.trim() === "") {
    throw invalidOption(
      key,
      `${LOGIN_PREFIX}StringClaim_${nameClaim}`,
      "the user name for the unsecured token",
    );
  }
  const lifetimeSeconds =
    countOption(options, `${LOGIN_PREFIX}LifetimeSeconds`, key) ??
      DEFAULT_LIFETIME_SECONDS;
  return (nowMs) => {
    const iat = Math.floor(nowMs) / 1000;
    const body = {
      ...Object.fromEntries(claims),
      iat,
      exp: iat + lifetimeSeconds,
    };
    return [{ alg: "none" }, body]
      .map((part) => `${encodeBase64Url(encodeUtf8(JSON.stringify(part)))}.`)
      .join("");
  };
}

/**
 * Validates tokens by the `unsecuredValidator*` options. The validator throws a
 * {@linkcode SaslError} for a token that it rejects.
 *
 * @param key The JAAS setting, for errors.
 * @throws {ConfigError} If an option is invalid.
 */
export function unsecuredValidator(
  options: Options,
  key: string,
): (token: string, nowMs: number) => JwtIdentity {
  const text = (name: string) => textOption(options, VALIDATOR_PREFIX + name);
  const nameClaim = text("PrincipalClaimName") ?? "sub";
  const scopeClaim = text("ScopeClaimName") ?? "scope";
  const required = text("RequiredScope")?.split(/ +/) ?? [];
  if (!required.every((scope) => SCOPE.test(scope))) {
    throw invalidOption(
      key,
      `${VALIDATOR_PREFIX}RequiredScope`,
      "OAuth scopes, separated by spaces",
    );
  }
  const skewMs =
    countOption(options, `${VALIDATOR_PREFIX}AllowableClockSkewMs`, key) ?? 0;
  return (token, nowMs) => {
    const { algorithm, claims } = parseJwt(token);
    if (algorithm !== "none" || !token.endsWith(".")) {
      throw new SaslError(
        "the token is signed, but the listener has no keys to verify it",
      );
    }
    const name = principalOf(claims, nameClaim);
    const subject = `the token of ${JSON.stringify(name)}`;
    const endsMs = timeOf(claims, "exp");
    const issuedMs = claims.iat === undefined
      ? -Infinity
      : timeOf(claims, "iat");
    if (issuedMs > nowMs + skewMs) {
      throw new SaslError(`${subject} is not valid yet: clocks may differ`);
    }
    if (endsMs + skewMs <= nowMs) throw new SaslError(`${subject} has expired`);
    if (endsMs <= issuedMs) {
      throw new SaslError(`${subject} does not expire after it was issued`);
    }
    // As in Kafka, a string is one scope, even if it has spaces.
    const scopes = [claims[scopeClaim] ?? []].flat()
      .flatMap((scope) => typeof scope === "object" ? [] : `${scope}`.trim());
    const missing = required.find((scope) => !scopes.includes(scope));
    if (missing !== undefined) {
      throw new TokenRejection(
        `${subject} lacks the scope ${missing}`,
        `{"status":"insufficient_scope", "scope":"[${required.join(", ")}]"}`,
      );
    }
    return { name, endsMs };
  };
}

/** `null` for an invalid number. The first character of a list is its delimiter. */
function claimValue(
  kind: string,
  text: string,
): string | number | string[] | null {
  if (kind === "String") return text;
  if (kind === "List") {
    return text.length <= 1 ? [] : text.slice(1).split(text[0]);
  }
  const value = parseJavaDouble(text.trim());
  return Number.isFinite(value) ? value : null;
}

/** A blank option counts as not set. */
function textOption(options: Options, name: string): string | undefined {
  return options.get(name)?.trim() || undefined;
}

function countOption(
  options: Options,
  name: string,
  key: string,
): number | undefined {
  const text = textOption(options, name);
  if (text === undefined) return undefined;
  if (/^\+?\d{1,19}$/.test(text)) return Number(text);
  throw invalidOption(key, name, "a whole number of at least 0");
}

function invalidOption(
  key: string,
  option: string,
  expected: string,
): ConfigError {
  return new ConfigError(`${key}: option ${option}: expected ${expected}`, {
    key,
  });
}
