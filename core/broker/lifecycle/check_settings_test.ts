import { rejects } from "node:assert/strict";
import { loadBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";
import { parseJaasFile } from "../../platform/security/sasl/jaas.ts";
import { simHost } from "../../testing/sim/host.ts";
import { checkSettings } from "./check_settings.ts";

Deno.test("PLAIN needs no users if a JAAS file covers another mechanism of the listener", async () => {
  const check = (mechanisms: string): Promise<void> =>
    checkSettings({
      ...loadBrokerConfig({
        overrides: [
          "listeners=PLAINTEXT://:9092,SASL_PLAINTEXT://:9093",
          `sasl.enabled.mechanisms=${mechanisms}`,
        ],
      }),
      host: simHost(1).host,
      jaas: parseJaasFile(
        "KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required; };",
        "jaas",
      ),
    });
  await check("SCRAM-SHA-512,PLAIN");
  await rejects(check("PLAIN"), /expected the users of PLAIN/);
});
