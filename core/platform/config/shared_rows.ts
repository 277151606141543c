// Settings that brokers and clients share: token authentication, and JVM settings that
// have no effect in kq.
//
// Source: Kafka documentation, "Configuration".

import { HOUR_MS } from "../base/units.ts";
import type { ConfigRows } from "./row.ts";
import { unused } from "./unused_row.ts";

/** Rows of settings that both have. */
export const sharedRows = {
  "auto.include.jmx.reporter": unused("boolean", true, "low"),
  "metrics.num.samples": unused("int", 2, "low", { min: 1 }),
  "sasl.client.callback.handler.class": unused("class", null, "medium"),
  "sasl.login.callback.handler.class": unused("class", null, "medium"),
  "sasl.login.class": unused("class", null, "medium"),
  "sasl.login.connect.timeout.ms": unused("int", null, "low"),
  "sasl.login.read.timeout.ms": unused("int", null, "low"),
  "sasl.login.retry.backoff.max.ms": unused("long", 10_000, "low"),
  "sasl.login.retry.backoff.ms": unused("long", 100, "low"),
  "sasl.oauthbearer.clock.skew.seconds": {
    type: "int",
    default: 30,
    importance: "low",
    doc:
      "Allowed clock skew between a server and the token issuer, in seconds.",
  },
  "sasl.oauthbearer.expected.audience": {
    type: "list",
    default: null,
    importance: "low",
    doc: "Required audience of a token (the aud claim).",
  },
  "sasl.oauthbearer.expected.issuer": {
    type: "string",
    default: null,
    importance: "low",
    doc: "Required issuer of a token (the iss claim).",
  },
  "sasl.oauthbearer.jwks.endpoint.refresh.ms": {
    type: "long",
    default: HOUR_MS,
    importance: "low",
    doc: "How often the JWKS signing keys are refreshed.",
  },
  "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": unused(
    "long",
    10_000,
    "low",
  ),
  "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms": unused("long", 100, "low"),
  "sasl.oauthbearer.jwks.endpoint.url": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "URL of the JWKS signing keys: file:///PATH or https://….",
  },
  "sasl.oauthbearer.scope.claim.name": unused("string", "scope", "low"),
  "sasl.oauthbearer.sub.claim.name": {
    type: "string",
    default: "sub",
    importance: "low",
    doc: "The token claim that holds the principal name.",
  },
  "sasl.oauthbearer.token.endpoint.url": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "A client's token file (file:///PATH) or token endpoint (https://…).",
  },
  "security.providers": unused("string", null, "low"),
} as const satisfies ConfigRows;
