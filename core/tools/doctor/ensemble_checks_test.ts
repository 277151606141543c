// kq doctor on offline ensemble servers, and on the certificates of ensembles and CAs.

import { equal, match } from "node:assert/strict";
import {
  identity,
  testAuthority,
} from "../../testing/fixtures/certificates.ts";
import { DoctorScene } from "../../testing/fixtures/doctor_scene.ts";
import { freePorts } from "../../testing/free_ports.ts";

Deno.test("coordinators does not pass a server that it cannot query", async () => {
  await using scene = new DoctorScene();
  const offline = `127.0.0.1:${freePorts()}`;
  const connect = await scene.coordinator(
    "clientPortAddress=127.0.0.1",
    "admin.enableServer=false",
  );
  match(
    await scene.found("coordinators", [
      scene.file("some", `${connect},${offline}`),
    ]),
    new RegExp(`${offline} is unreachable`),
  );
  const file = scene.file(
    "none",
    `zookeeper.connect=${offline}`,
    "zookeeper.ssl.client.enable=true",
  );
  const { stderr } = await scene.run(["doctor", "--only=coordinators", file]);
  match(stderr, /skipped coordinators: .*--zk-tls-config-file/);
});

Deno.test("certificates checks both ends of the connections to an ensemble", async () => {
  await using scene = new DoctorScene();
  const { chain, privateKey } = identity(testAuthority(), "mine");
  const store = scene.file("key.pem", privateKey, chain);
  const server = [`dataDir=${scene.directory}`, `clientPort=${freePorts()}`];
  for (
    const lines of [
      [
        ...server,
        `secureClientPort=${freePorts()}`,
        `ssl.keyStore.location=${store}`,
      ],
      [...server, "sslQuorum=true", `ssl.quorum.keyStore.location=${store}`],
      [
        "zookeeper.ssl.client.enable=true",
        `zookeeper.ssl.keystore.location=${store}`,
      ],
    ]
  ) {
    match(
      await scene.found("certificates", [scene.file("config", ...lines)]),
      /^the certificate CN=mine of \S+location ends on [^\n]+$/,
    );
  }
});

Deno.test("certificates reports the issuing CA if it expires first, but no other CA", async () => {
  await using scene = new DoctorScene();
  const issuer = testAuthority("ca"), other = testAuthority("ca");
  const { certificate, privateKey } = issuer.issue({
    name: "mine",
    validFromMs: Date.UTC(2020, 0),
    validToMs: Date.UTC(2100, 0),
  });
  const settings = (trusted: string) => [
    `listeners=PLAINTEXT://${scene.address},SSL://127.0.0.1:${freePorts()}`,
    `ssl.keystore.location=${scene.file("key.pem", privateKey, certificate)}`,
    `ssl.truststore.location=${scene.file("ca.pem", trusted)}`,
  ];
  const ofFile = (trusted: string) =>
    scene.found("certificates", [scene.file("config", ...settings(trusted))]);
  equal(await ofFile(other.certificate), "");
  match(await ofFile(issuer.certificate), /CN=ca of listener SSL ends on/);
  await scene.broker(settings(issuer.certificate));
  match(await scene.found("certificates"), /CN=ca of broker \d+ ends on/);
});
