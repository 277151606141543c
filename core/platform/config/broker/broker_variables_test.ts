import { deepStrictEqual, throws } from "node:assert/strict";
import { loadBrokerConfig } from "./broker_config_load.ts";
import { settingsOfVariables } from "./broker_variables.ts";

const settings = (env: Record<string, string>) =>
  settingsOfVariables(Object.entries(env));

Deno.test("variables become settings, except those of Java and Kubernetes", () => {
  const keys = settings({
    KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG: "",
    KAFKA_SASL_KERBEROS_SERVICE_NAME: "",
    KAFKA_ZOOKEEPER_CLIENTCNXNSOCKET: "",
    KAFKA_OPTS: "",
    KAFKA_HEAP_OPTS: "",
    KAFKA_LOG4J_LOGGERS: "",
    KAFKA_SERVICE_HOST: "",
    KAFKA_UI_PORT: "tcp://127.0.0.1:80",
    KAFKA_PORT_9092_TCP_ADDR: "",
    PATH: "",
  }).map(({ key }) => key);
  deepStrictEqual(keys, [
    "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config",
    "sasl.kerberos.service.name",
    "zookeeper.clientCnxnSocket",
  ]);
});

Deno.test("variables win over the file, lose to overrides, and are named in errors", () => {
  const bytes = new TextEncoder().encode("num.partitions=1\nbroker.id=1");
  const { config } = loadBrokerConfig({
    file: { name: "file", bytes },
    variables: settings({ KAFKA_NUM_PARTITIONS: "2", KAFKA_BROKER_ID: "2" }),
    overrides: ["broker.id=3"],
  });
  deepStrictEqual([config["num.partitions"], config["broker.id"]], [2, 3]);
  throws(
    () => loadBrokerConfig({ variables: settings({ KAFKA_BROKER_ID: "x" }) }),
    /KAFKA_BROKER_ID broker.id: expected/,
  );
});

Deno.test("without an image's rules, KAFKA_CFG_ variables win over the plain ones", () => {
  const { config } = loadBrokerConfig({
    variables: settings({
      KAFKA_CFG_NUM_PARTITIONS: "3",
      KAFKA_NUM_PARTITIONS: "2",
    }),
  });
  deepStrictEqual(config["num.partitions"], 3);
});

Deno.test("a listener prefix in upper case stops the start", () => {
  throws(
    () =>
      loadBrokerConfig({
        overrides: ["listener.name.SSL.ssl.client.auth=required"],
      }),
    /lower case: write listener.name.ssl.ssl.client.auth/,
  );
});
