// A broker in a process of its own whose console is behind TLS, logins and rights.
//
//   admin   PLAIN, may do everything
//   alice   SCRAM, may read the topic `orders` and no other

import { equal } from "node:assert/strict";
import { runCommand } from "./command_world.ts";
import { freePorts } from "./free_ports.ts";
import { RunningKq } from "./running_kq.ts";

export const PASSWORDS = { admin: "of-admin", alice: 'öf: "alice" \\' };

/** @param keys Further ones of the broker, as `KEY=VALUE`. */
export async function startSecuredConsole(
  folder: string,
  keys: readonly string[],
  executable?: string,
) {
  const first = freePorts(3);
  const [httpsPort, localPort] = [first + 1, first + 2];
  await runCommand(["certs", "create", folder, "--host", "127.0.0.1"]);
  const trust = [
    "ssl.truststore.type=PEM",
    `ssl.truststore.location=${folder}/ca.crt`,
  ];
  const overrides = [
    `log.dirs=${folder}/data`,
    `listeners=SASL_SSL://127.0.0.1:${first}`,
    "security.inter.broker.protocol=SASL_SSL",
    `http.listeners=https://127.0.0.1:${httpsPort},127.0.0.1:${localPort}`,
    "ssl.keystore.type=PEM",
    `ssl.keystore.location=${folder}/server.pem`,
    ...trust,
    "sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN",
    `listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="${PASSWORDS.admin}";`,
    "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
    "super.users=User:admin",
    "offsets.topic.num.partitions=1",
    ...keys,
  ];
  const broker = new RunningKq([
    "broker",
    "start",
    ...overrides.map((key) => `--override=${key}`),
  ], executable);
  const asAdmin = [
    `bootstrap.servers=127.0.0.1:${first}`,
    "security.protocol=SASL_SSL",
    ...trust,
    "sasl.mechanism=PLAIN",
    "sasl.username=admin",
    `sasl.password=${PASSWORDS.admin}`,
  ].flatMap((key) => ["-X", key]);
  const kq = async (line: string, stdin = "") => {
    const { exitCode, stderr } = await runCommand([
      ...line.split(" "),
      ...asAdmin,
    ], { stdin });
    equal(exitCode, 0, stderr);
  };
  try {
    await broker.until(/ready on/);
    await kq("user create alice --password-file -", PASSWORDS.alice);
    await kq("topic create orders salaries");
    await kq("acl add alice read --topic orders");
    await kq("produce orders", "an order\n");
    await kq("produce salaries", "a secret\n");
  } catch (error) {
    await broker.stop();
    throw error;
  }
  return { broker, httpsPort, localPort, kq };
}
