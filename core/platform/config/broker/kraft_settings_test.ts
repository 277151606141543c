import { equal, match } from "node:assert/strict";
import { loadBrokerConfig } from "./broker_config_load.ts";
import { kraftSettings, voterPortMismatch } from "./kraft_settings.ts";

Deno.test("a controller notices that the voters give it another port", () => {
  const mismatch = (port: number): string | null =>
    voterPortMismatch(
      kraftSettings(
        loadBrokerConfig({
          overrides: [
            "process.roles=controller",
            "node.id=2",
            "controller.listener.names=CONTROLLER",
            "controller.quorum.voters=1@a:9093,2@b:9094",
            `listeners=CONTROLLER://:${port}`,
          ],
        }).config,
      )!,
    );
  equal(mismatch(9094), null);
  match(
    mismatch(9093)!,
    /at b:9094, but its controller listener has port 9093/,
  );
});
