// Which listeners accept unsecured OAUTHBEARER tokens, on running brokers.

import { doesNotMatch, equal, match, throws } from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { loadBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";
import { UNSECURED_VALIDATOR } from "../../platform/config/broker/missing_protection.ts";
import { parseJaasFile } from "../../platform/security/sasl/jaas.ts";
import { nodeLogin } from "../../platform/security/sasl/node_login.ts";
import { unsecuredIssuer } from "../../platform/security/sasl/unsecured_jwt.ts";
import { usesUnsecuredTokens } from "../../platform/security/sasl/unsecured_listeners.ts";
import { DoctorScene } from "../../testing/fixtures/doctor_scene.ts";
import { freePorts } from "../../testing/free_ports.ts";

const BEARER = "org.apache.kafka.common.security.oauthbearer";
const MODULE = `${BEARER}.OAuthBearerLoginModule required`;
const LOGIN = `${MODULE} unsecuredLoginStringClaim_sub="admin";`;
const [A, B] = ["a", "b"].map((name) => `listener.name.${name}.oauthbearer.`);
const JAAS_A = `${A}sasl.jaas.config=${LOGIN}`;
const JWKS = "sasl.oauthbearer.jwks.endpoint.url";
const HANDLER = "sasl.server.callback.handler.class";
const LISTENERS = [
  "listener.security.protocol.map=A:SASL_PLAINTEXT,B:SASL_PLAINTEXT",
  "inter.broker.listener.name=A",
  "sasl.enabled.mechanisms=OAUTHBEARER",
  "sasl.mechanism.inter.broker.protocol=OAUTHBEARER",
];
const CLIENT = [
  "-Xsecurity.protocol=SASL_PLAINTEXT",
  "-Xsasl.mechanism=OAUTHBEARER",
  `-Xsasl.jaas.config=${LOGIN}`,
];

function settingsOf(keys: string[], jaasFile = "") {
  const overrides = ["listeners=A://:9092,B://:9093", ...LISTENERS, ...keys];
  const jaas = parseJaasFile(jaasFile, "jaas.conf");
  return { ...loadBrokerConfig({ overrides }), jaas };
}

Deno.test("a listener uses unsecured tokens only if it asks for them and for no signed ones", () => {
  const cases: [expected: boolean, keys: string[], jaasFile?: string][] = [
    [false, []],
    [false, [`${A}sasl.jaas.config=${MODULE};`]],
    [false, [`${B}sasl.jaas.config=${LOGIN}`]],
    [false, [`sasl.jaas.config=${LOGIN}`]],
    [false, [], `KafkaClient { ${LOGIN} }; b.KafkaServer { ${LOGIN} };`],
    [false, [`${A}sasl.jaas.config=${MODULE};`], `KafkaServer { ${LOGIN} };`],
    [true, [], `KafkaServer { ${LOGIN} };`],
    [true, [JAAS_A]],
    [true, [JAAS_A.replace(";", " debug=false;")]],
    [false, [`${A}sasl.jaas.config=${MODULE} debug=true;`]],
    [false, [JAAS_A.replace(";", ' debug=false clientId="broker";')]],
    [false, [JAAS_A.replace(";", " debug=false;"), `${JWKS}=`]],
    [false, [JAAS_A.replace(";", ' oauth.jwks.endpoint.uri="https://a/k";')]],
    [false, [JAAS_A.replace(";", ' clientId="broker";')]],
    [true, [
      `${A}sasl.jaas.config=${MODULE} unsecuredValidatorRequiredScope=a;`,
    ]],
    [true, [`${A}${HANDLER}=${UNSECURED_VALIDATOR}`]],
    [true, [JAAS_A, `${B}${JWKS}=file:///keys`]],
    [false, [`${A}${HANDLER}=${UNSECURED_VALIDATOR}`, `${JWKS}=file:///keys`]],
    ...[
      `${JWKS}=file:///keys`,
      `${JWKS}=`,
      `${A}${JWKS}=file:///keys`,
      `listener.name.a.${JWKS}=file:///keys`,
      `listener.name.misspelled.${JWKS}=file:///keys`,
      "sasl.oauthbearer.expected.audience=kafka",
      "sasl.oauthbearer.expected.issuer=https://issuer.example",
      `sasl.oauthbearer.jwt.validator.class=${BEARER}.BrokerJwtValidator`,
      `${A}${HANDLER}=${BEARER}.OAuthBearerValidatorCallbackHandler`,
    ].map((key): [boolean, string[]] => [false, [JAAS_A, key]]),
  ];
  for (const [expected, keys, jaasFile] of cases) {
    const uses = usesUnsecuredTokens(settingsOf(keys, jaasFile), "A");
    equal(uses, expected, `${keys} ${jaasFile}`);
  }
});

Deno.test("a node creates no unsecured token for a listener with signed tokens", () => {
  const settings = settingsOf([JAAS_A, `${JWKS}=file:///keys`]);
  throws(
    () => nodeLogin(settings, "A", "OAUTHBEARER"),
    /token\.endpoint\.url: expected a token file/,
  );
});

Deno.test("brokers replicate with unsecured tokens, and doctor warns of them", async () => {
  await using scene = new DoctorScene();
  const common = [...LISTENERS, JAAS_A, await scene.coordinator()];
  const first = [...common, `listeners=A://${scene.address}`, "broker.id=1"];
  await scene.broker(first);
  const second = `listeners=A://127.0.0.1:${freePorts()}`;
  await scene.broker([...common, second, "broker.id=2"]);
  const kq = (line: string, stdin?: string) =>
    scene.kq([...line.split(" "), ...CLIENT], stdin);
  await kq(
    "topic create t --replication-factor 2 --config min.insync.replicas=2",
  );
  await kq("produce t", "a\n");
  equal(await kq("consume t -s earliest --until-end"), "a\n");
  for (const words of [CLIENT, [scene.file("server.properties", ...first)]]) {
    match(
      await scene.found("open-listeners", words),
      /listener A accepts unsecured .* any client can claim any user name/,
    );
  }
});

Deno.test("a dummy login option opens neither a signed listener nor the HTTP ports", async () => {
  await using scene = new DoctorScene();
  const { publicKey } = generateKeyPairSync("ed25519");
  const keys = JSON.stringify({ keys: [publicKey.export({ format: "jwk" })] });
  const [signed, http] = [0, 1].map(() => `127.0.0.1:${freePorts()}`);
  await scene.broker([
    ...LISTENERS,
    `listeners=A://${scene.address},B://${signed}`,
    `http.listeners=${http}`,
    JAAS_A,
    `${B}sasl.jaas.config=${LOGIN}`,
    `${B}${JWKS}=file://${scene.file("keys.json", keys)}`,
    `${B}sasl.oauthbearer.expected.issuer=issuer`,
  ]);
  await scene.kq(["topic", "list", ...CLIENT]);
  // With the expected issuer, so that only the signature is missing.
  const login = LOGIN.replace(";", " unsecuredLoginStringClaim_iss=issuer;");
  const { exitCode, stderr } = await scene.run(
    ["topic", "list", "-b", signed, ...CLIENT, `-Xsasl.jaas.config=${login}`],
  );
  equal(exitCode === 0, false);
  match(stderr, /invalid_token/);
  doesNotMatch(await scene.found("open-listeners", CLIENT), /listener B/);

  const claims = new Map([["unsecuredLoginStringClaim_sub", "admin"]]);
  const token = unsecuredIssuer(claims, "")(Date.now());
  const response = await fetch(`http://${http}/api/session`, {
    headers: { Authorization: `Bearer ${token}` },
  });
  doesNotMatch(await response.text(), /admin/);
  equal(response.status, 401);
});
