// Verifies signed tokens (JWT), which carry a principal and an expiry time. jose parses a token and
// verifies its signature. The claims are checked here, by Kafka's rules and the host's clock.
//
// Source: RFC 7519; KIP-768.

import type { JWK } from "jose";
import { decodeProtectedHeader } from "jose/decode/protected_header";
import { compactVerify } from "jose/jws/compact/verify";
import { decodeJwt } from "jose/jwt/decode";
import { SaslError } from "./mechanism.ts";

/** A public key as an issuer publishes it. */
export type Jwk = JWK;

/** Unsigned tokens, and tokens that are signed with a shared secret, are not accepted here. */
const ALGORITHMS = "RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512 EdDSA"
  .split(" ");

/** The requirements on a token's claims. */
export interface JwtRules {
  /** The claim that holds the principal name, usually `sub`. */
  readonly nameClaim: string;
  /** One of these must be the token's audience; if none is configured, a token with an audience is rejected. */
  readonly audiences: readonly string[];
  /** `null` for any. */
  readonly issuer: string | null;
  /** The allowed clock skew. */
  readonly skewMs: number;
}

export interface JwtIdentity {
  readonly name: string;
  /** Milliseconds since 1970 UTC. */
  readonly endsMs: number;
}

/** A token's content before it is verified. */
export interface ParsedJwt {
  readonly token: string;
  readonly algorithm: string | undefined;
  /** `null` if it names no key. */
  readonly keyId: string | null;
  readonly claims: Claims;
}

type Claims = { readonly [name: string]: unknown };

/** @throws {SaslError} If it is not a JWT. */
export function parseJwt(token: string): ParsedJwt {
  try {
    const { alg, kid, crit } = decodeProtectedHeader(token);
    // Critical extensions must be understood, and none is supported here.
    if (crit !== undefined) throw new TypeError();
    const keyId = typeof kid === "string" ? kid : null;
    return { token, algorithm: alg, keyId, claims: decodeJwt(token) };
  } catch {
    throw new SaslError("the token is not a JWT");
  }
}

/**
 * Checks a token.
 *
 * @param keys The keys that it may be signed with.
 * @throws {SaslError} If the token is not valid.
 */
export async function checkJwt(
  jwt: ParsedJwt,
  keys: readonly Jwk[],
  rules: JwtRules,
  nowMs: number,
): Promise<JwtIdentity> {
  await Promise.any(
    keys.map((key) =>
      compactVerify(jwt.token, key, { algorithms: ALGORITHMS })
    ),
  ).catch(({ errors: [cause] }: AggregateError) => {
    throw new SaslError(
      `the token is not signed by a key of its issuer${
        cause ? `: ${cause.message}` : ""
      }`,
    );
  });
  const { claims } = jwt;
  const name = principalOf(claims, rules.nameClaim);
  const endsMs = timeOf(claims, "exp");
  const issuedMs = timeOf(claims, "iat");
  if (endsMs + rules.skewMs <= nowMs) {
    throw new SaslError(`the token of ${JSON.stringify(name)} has expired`);
  }
  const startsMs = claims.nbf === undefined ? issuedMs : timeOf(claims, "nbf");
  if (Math.max(startsMs, issuedMs) - rules.skewMs > nowMs) {
    throw new SaslError(
      `the token of ${JSON.stringify(name)} is not valid yet: clocks may ` +
        "differ",
    );
  }
  if (rules.issuer !== null && claims.iss !== rules.issuer) {
    throw new SaslError(
      `the token has an unexpected issuer: ${
        mismatch(rules.issuer, claims.iss)
      }`,
    );
  }
  const { aud = [] } = claims;
  const own = Array.isArray(aud) ? aud : [aud];
  const { audiences } = rules;
  const isForUs = audiences.length === 0
    ? own.length === 0
    : own.some((each) => audiences.includes(each));
  if (!isForUs) {
    throw new SaslError(
      `the token is for another audience: ${mismatch(audiences, own)}`,
    );
  }
  return { name, endsMs };
}

const CLAIM_SHOWN_MAX = 200;

function mismatch(expected: unknown, claim: unknown): string {
  const got = JSON.stringify(claim)?.slice(0, CLAIM_SHOWN_MAX) ?? "none";
  return `expected ${JSON.stringify(expected)}, got ${got}`;
}

/** @throws {SaslError} If the claim is blank or not a string. */
export function principalOf(claims: Claims, nameClaim: string): string {
  const name = claims[nameClaim];
  if (typeof name === "string" && name.trim() !== "") return name;
  throw new SaslError(`the token has no ${nameClaim}`);
}

/**
 * A time claim, in milliseconds.
 *
 * @throws {SaslError} If it is not a number.
 */
export function timeOf(claims: Claims, name: string): number {
  const seconds = claims[name];
  if (typeof seconds === "number" && Number.isFinite(seconds)) {
    return Math.round(seconds * 1000);
  }
  throw new SaslError(`the token has no time ${name}`);
}
