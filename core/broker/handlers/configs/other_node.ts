// Changes the settings of a node that cannot check them itself: an offline broker, or a
// controller. Only requests to a controller listener may do that.
//
// Source: KIP-919, KIP-1066.

import { CORDONED_KEY } from "../../../platform/config/broker/cordoned_directories.ts";
import { checkDynamicKey } from "../../../platform/config/broker/dynamic_checks.ts";
import {
  isOfListenerStore,
  isPassword,
} from "../../../platform/config/broker/listener_keys.ts";
import { ConfigError } from "../../../platform/config/config_error.ts";
import type { ConfigOverrides } from "../../../replication/metadata/cluster_image.ts";

/** Checks each new value by itself, because the node's file is unknown. @throws {ConfigError} */
export function checkOtherNode(
  nodeId: number,
  wanted: ConfigOverrides,
  current: ConfigOverrides,
): void {
  for (const [key, text] of wanted) {
    if (current.get(key) === text) continue;
    checkDynamicKey("per-broker", key, text);
    if (
      isPassword(key) || isOfListenerStore(key) ||
      key === "advertised.listeners"
    ) {
      throw new ConfigError(
        `${key}: only a running broker can check this setting, and node ${nodeId} is not one. Set it in that node's properties file`,
        { key },
      );
    }
  }
}

/** As in Kafka, a controller can only uncordon directories. @throws {ConfigError} */
export function checkOnlyUncordons(
  wanted: ConfigOverrides,
  current: ConfigOverrides,
): void {
  const [after, before] = [wanted, current].map((overrides) =>
    (overrides.get(CORDONED_KEY) ?? "").split(",").map((path) => path.trim())
      .filter(Boolean)
  );
  if (after.every((path) => before.includes(path))) return;
  throw new ConfigError(
    `${CORDONED_KEY}: a request to a controller can only remove directories from this list. To add one, use --bootstrap-server`,
    { key: CORDONED_KEY },
  );
}
