// Broker settings for the TLS connection to the coordinator ensemble.
//
// Source: Kafka documentation, "ZooKeeper Authentication"; KIP-515.

import type { ConfigRows } from "../row.ts";

const text = (doc: string) =>
  ({ type: "string", default: null, importance: "medium", doc }) as const;
const secret = (doc: string) =>
  ({ type: "password", default: null, importance: "medium", doc }) as const;
const list = (doc: string) =>
  ({ type: "list", default: null, importance: "low", doc }) as const;

const PASSWORD = "Password of that file.";
const TYPE = "Format of that file; detected from its contents.";

export const brokerRowsEnsemble = {
  "zookeeper.ssl.cipher.suites": list(
    "Accepted only if it excludes nothing that kq offers.",
  ),
  "zookeeper.ssl.client.enable": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc:
      "Whether to connect to the ensemble with TLS, on its secureClientPort.",
  },
  "zookeeper.ssl.enabled.protocols": list("Enabled TLS versions."),
  "zookeeper.ssl.endpoint.identification.algorithm": {
    type: "string",
    default: "HTTPS",
    importance: "low",
    doc: "Host name verification: HTTPS, or empty to disable it.",
  },
  "zookeeper.ssl.keystore.location": text(
    "Keystore with the client certificate and private key for the ensemble.",
  ),
  "zookeeper.ssl.keystore.password": secret(PASSWORD),
  "zookeeper.ssl.keystore.type": text(TYPE),
  "zookeeper.ssl.truststore.location": text(
    "Truststore with the CAs of the ensemble's certificates.",
  ),
  "zookeeper.ssl.truststore.password": secret(PASSWORD),
  "zookeeper.ssl.truststore.type": text(TYPE),
} as const satisfies ConfigRows;
