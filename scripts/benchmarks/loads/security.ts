// TLS, SCRAM and ACLs for the benchmarks' combined nodes, of kq or of Apache Kafka.

import {
  identity,
  testAuthority,
} from "../../../core/testing/fixtures/certificates.ts";
import type { KraftNode } from "../../harness/brokers/kraft_cluster.ts";

/** programs/keyed has the same users and password. Only "admin" is a super user. */
const USERS = ["admin", "app"];
const PASSWORD = "benchmark";

export interface Security {
  readonly caFile: string;
  readonly formatArgs: readonly string[];
  settings(node: KraftNode): Record<string, string>;
}

/** Writes a CA and one certificate for all nodes. */
export function createSecurity(directory: string): Security {
  const authority = testAuthority();
  const { privateKey, chain } = identity(authority, "node", {
    hosts: ["127.0.0.1", "localhost"],
  });
  const [caFile, keyFile] = [`${directory}/ca.crt`, `${directory}/node.pem`];
  Deno.writeTextFileSync(caFile, authority.certificate);
  Deno.writeTextFileSync(keyFile, privateKey + chain);
  return {
    caFile,
    formatArgs: USERS.flatMap((
      name,
    ) => ["--add-scram", `SCRAM-SHA-512=[name=${name},password=${PASSWORD}]`]),
    settings: ({ port, controllerPort }) => ({
      "listeners":
        `CLIENTS://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
      "advertised.listeners": `CLIENTS://127.0.0.1:${port}`,
      "listener.security.protocol.map": "CLIENTS:SASL_SSL,CONTROLLER:SSL",
      "inter.broker.listener.name": "CLIENTS",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.location": keyFile,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.location": caFile,
      "ssl.principal.mapping.rules": "RULE:^.*CN=([^,]+).*$/$1/",
      "listener.name.controller.ssl.client.auth": "required",
      "sasl.enabled.mechanisms": "SCRAM-SHA-512",
      "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
      "listener.name.clients.scram-sha-512.sasl.jaas.config":
        `org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="${PASSWORD}";`,
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:admin;User:node",
    }),
  };
}
