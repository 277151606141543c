// Broker settings for authorization, for quotas on topic changes, and for keys and
// passwords that change at runtime.
//
// Source: Kafka documentation, "Authorization and ACLs", "Quotas".

import type { ConfigRows } from "../row.ts";

/** Rows of the settings for authorization and quotas. */
export const brokerRowsAccess = {
  "allow.everyone.if.no.acl.found": {
    type: "boolean",
    default: false,
    importance: "low",
    doc: "Whether all principals may access resources that have no ACLs.",
  },
  "authorizer.class.name": {
    type: "string",
    default: "",
    importance: "low",
    doc: "Enables authorization with ACLs; either of Kafka's two class names " +
      "selects kq's authorizer.",
  },
  "bootstrap.users.dir": {
    type: "string",
    default: null,
    importance: "low",
    doc:
      "Directory with a bootstrap.checkpoint file, whose SCRAM users a new controller quorum creates once. kq cluster init writes it.",
  },
  "controller.quota.window.num": {
    type: "int",
    default: 11,
    min: 1,
    importance: "low",
    doc: "Number of sample windows for controller mutation quotas, which " +
      "sets the burst size.",
  },
  "controller.quota.window.size.seconds": {
    type: "int",
    default: 1,
    min: 1,
    importance: "low",
    doc: "Length of each sample window for controller mutation quotas.",
  },
  "password.encoder.iterations": {
    type: "int",
    default: 4096,
    min: 1024,
    importance: "low",
    doc: "Iteration count for deriving the key of each stored password.",
  },
  "password.encoder.key.length": {
    type: "int",
    default: 128,
    min: 8,
    importance: "low",
    doc: "Key length for stored passwords, in bits: 128, 192 or 256.",
  },
  "password.encoder.old.secret": {
    type: "password",
    default: null,
    importance: "medium",
    doc: "The previous secret; passwords encrypted with it are re-encrypted " +
      "at startup.",
  },
  "password.encoder.secret": {
    type: "password",
    default: null,
    importance: "medium",
    doc:
      "Secret that encrypts dynamically configured passwords. Without it, a KRaft-style node " +
      "stores them unencrypted, and any other broker rejects them.",
  },
  "ssl.allow.dn.changes": {
    type: "boolean",
    default: false,
    importance: "low",
    doc: "Whether a renewed certificate may have a different subject (DN).",
  },
  "ssl.allow.san.changes": {
    type: "boolean",
    default: false,
    importance: "low",
    doc: "Whether a renewed certificate may drop host names (SANs).",
  },
  "ssl.certificate.location": {
    type: "string",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc:
      "PEM file with the certificate chain of ssl.key.location, such as tls.crt or fullchain.pem.",
  },
  "ssl.key.location": {
    type: "string",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc:
      "PEM file with the private key, such as tls.key or privkey.pem. It is used if no keystore is set.",
  },
  "super.users": {
    type: "string",
    default: "",
    importance: "low",
    doc: "Principals that bypass ACLs, as semicolon-separated User:NAME.",
  },
  "sasl.oauthbearer.allow.unverified.issuer": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc:
      "Whether a listener may accept signed tokens without sasl.oauthbearer.expected.issuer, with a warning.",
  },
  "sasl.oauthbearer.jwt.validator.class": {
    type: "class",
    default: null,
    importance: "medium",
    doc:
      "One of Kafka's own JWT validators. If it is set, tokens must be signed.",
  },
  "sasl.server.callback.handler.class": {
    type: "class",
    default: null,
    importance: "medium",
    doc:
      "One of Kafka's own callback handlers. For OAUTHBEARER, it selects signed or unsecured tokens.",
  },
} as const satisfies ConfigRows;
