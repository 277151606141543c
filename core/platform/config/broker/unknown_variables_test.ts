import {
  deepStrictEqual,
  match,
  strictEqual,
  throws,
} from "node:assert/strict";
import { loadBrokerConfig } from "./broker_config_load.ts";
import { settingsOfVariables } from "./broker_variables.ts";

type Texts = Record<string, string>;

const load = (env: Texts, strict = false) =>
  loadBrokerConfig({
    variables: settingsOfVariables(Object.entries(env)),
    strict,
  });

const listener = (protocol: string): Texts => ({
  KAFKA_LISTENERS: `${protocol}://:9092`,
  KAFKA_INTER_BROKER_LISTENER_NAME: protocol,
});
const TLS = listener("SSL");
const SASL = {
  ...listener("SASL_PLAINTEXT"),
  KAFKA_SASL_ENABLED_MECHANISMS: "PLAIN",
  KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: "PLAIN",
};

Deno.test("a misspelled variable is a warning, unless the start is strict", () => {
  const env = { KAFKA_NUM_PARTITION: "3", KAFKA_COLOR: "red" };
  const { doubts, texts, unknown } = load(env);
  deepStrictEqual(doubts, [
    "KAFKA_NUM_PARTITION: ignored, because num.partition is not a broker setting; did you mean KAFKA_NUM_PARTITIONS?",
  ]);
  deepStrictEqual(unknown, ["color"]);
  strictEqual(texts.has("num.partition"), false);
  throws(() => load(env, true), /expected a broker setting/);
});

Deno.test("a misspelled override stops the start, also next to such a variable", () => {
  const variables = settingsOfVariables([["KAFKA_NUM_PARTITION", "3"]]);
  throws(
    () => loadBrokerConfig({ variables, overrides: ["num.partition=3"] }),
    /did you mean/,
  );
});

Deno.test("an unknown security variable is ignored if it asks for nothing that is missing", () => {
  const cases: [name: string, text: string, others?: Texts][] = [
    ["KAFKA_SSL_ENABLED", "false"],
    ["KAFKA_SASL_USERNAME", ""],
    ["KAFKA_ZOOKEEPER_SASL_ENABLED", "FALSE"],
    ["KAFKA_SECURITY_PROTOCOL", "PLAINTEXT"],
    ["KAFKA_LISTENERS_SECURITY_PROTOCOL_MAP", "A:PLAINTEXT, B:PLAINTEXT"],
    ["KAFKA_SSL_ENABLED", "true", TLS],
    ["KAFKA_SECURITY_PROTOCOL", "SSL", TLS],
    ["KAFKA_SSL_ENABLED_MECHANISMS", "PLAIN,SSL", TLS],
    ["KAFKA_LISTENER_NAME_SSL_SECURITY_PROTOCOL", "SSL", TLS],
    ["KAFKA_SSL_STORE_PASSWORD", "x", TLS],
    ["KAFKA_SSL_CLIENT_AUHT", "required", {
      ...TLS,
      KAFKA_SSL_CLIENT_AUTH: "required",
    }],
    ["KAFKA_SASL_MECHANISM", "PLAIN", SASL],
    ["KAFKA_PASSWORD", "x", SASL],
  ];
  for (const [name, text, others] of cases) {
    match(
      load({ ...others, [name]: text }).doubts.join("\n"),
      new RegExp(`${name}: ignored`),
    );
  }
});

Deno.test("an unknown variable that asks for missing protection stops the start", () => {
  const cases: [name: string, text: string, others?: Texts][] = [
    ["KAFKA_CLIENT_USERS", "a"],
    ["KAFKA_SSL_ENABLED", "true"],
    ["KAFKA_SSL_DISABLED", "false"],
    ["KAFKA_SSL_KEYSTORE_FILENAME", "a.jks"],
    ["KAFKA_LISTENER", "SSL://:9093"],
    ["KAFKA_LISTENERS_SECURITY_PROTOCOL_MAP", "A:PLAINTEXT,PLAINTEXT:SSL"],
    ["KAFKA_CREATE_TOPIC_POLICY_CLAS_NAME", "a.B"],
    ["KAFKA_SECURITY_ENABLED", "true", TLS],
    ["KAFKA_SECURITY_PROTOCOL", "SASL_SSL", TLS],
    ["KAFKA_SSL_CLIENT_AUHT", "required", TLS],
    ["KAFKA_TLS_CLIENT_AUTH", "required", TLS],
    ["KAFKA_LISTENER_NAME_OTHER_SECURITY_PROTOCOL", "SSL", TLS],
    ["KAFKA_MTLS", "true", TLS],
    ["KAFKA_CFG_LISTENER_NAME_MY_TLS_SSL_CLIENT_AUTH", "required", TLS],
    ["KAFKA_ZOOKEEPER_PROTOCOL", "SSL", TLS],
    ["KAFKA_AUTHORIZER", "a.B", SASL],
    ["KAFKA_ACL_ENABLE", "true", SASL],
    ["KAFKA_SASL_OAUTHBEARER_EXPECTED_AUDIANCE", "a", SASL],
    ["KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS", "ZK_ACL", SASL],
  ];
  for (const [name, text, others] of cases) {
    throws(
      () => load({ ...others, [name]: text }),
      new RegExp(`${name} is a security variable`),
      name,
    );
  }
});
