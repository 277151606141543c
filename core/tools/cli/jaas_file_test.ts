import { deepEqual } from "node:assert/strict";
import { loadCoordinatorConfig } from "../../platform/config/coordinator/coordinator_config_load.ts";
import type { Process } from "../../platform/host/host.ts";
import { zookeeperProperties } from "./jaas_file.ts";

Deno.test("ZooKeeper's JVM flags take effect from the usual variables", () => {
  const env: Record<string, string> = {
    SERVER_JVMFLAGS:
      "-Xmx1g -Dzookeeper.sessionRequireClientSASLAuth=true -Dzookeeper.log.dir=/x",
    JAVA_TOOL_OPTIONS:
      `-Dreadonlymode.enabled=true -Dzookeeper.DigestAuthenticationProvider.superDigest="super:a b="`,
  };
  const process = { env: (name: string) => env[name] } as Process;
  const { config, doubts } = loadCoordinatorConfig({
    properties: zookeeperProperties({ process }),
  });
  deepEqual(doubts, []);
  deepEqual([
    config.sessionRequireClientSASLAuth,
    config["readonlymode.enabled"],
  ], [true, true]);
  deepEqual(zookeeperProperties({ process })[1].text, "super:a b=");
});
