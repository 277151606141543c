// The configuration of the ensemble member inside a controller.

import { KIB, MIB } from "../../platform/base/units.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import {
  type CoordinatorConfig,
  coordinatorConfig,
} from "../../platform/config/coordinator/coordinator_config.ts";
import { INT_MAX } from "../../platform/config/row.ts";
import { readConfig } from "../../platform/config/table.ts";
import { Channel } from "./channels.ts";

const TICK_MS = 500;
/** How long a follower may take to load the leader's snapshot. */
const SYNCHRONIZATION_MS = 20_000;
/** Large enough for the replica assignment of a very large topic. */
const REQUEST_MAX_BYTES = 16 * MIB;

export function ensembleConfig(
  config: BrokerConfig,
  options: { readonly directory: string; readonly isDynamic: boolean },
): CoordinatorConfig {
  const silenceMs = config["controller.quorum.fetch.timeout.ms"];
  const snapshotBytes =
    config["metadata.log.max.record.bytes.between.snapshots"];
  const settings = {
    "dataDir": options.directory,
    "clientPort": Channel.session,
    "tickTime": TICK_MS,
    "initLimit": Math.ceil(Math.max(SYNCHRONIZATION_MS, silenceMs) / TICK_MS),
    "syncLimit": Math.max(2, Math.ceil(silenceMs / TICK_MS)),
    // Each broker's broker.session.timeout.ms applies.
    "maxSessionTimeout": INT_MAX,
    "snapSizeLimitInKb": Math.ceil(snapshotBytes / KIB),
    "maxClientCnxns": 0,
    "jute.maxbuffer": REQUEST_MAX_BYTES,
    // The controller listener has authenticated and authorized every connection.
    "skipACL": "yes",
    "reconfigEnabled": options.isDynamic,
    "standaloneEnabled": false,
    "admin.enableServer": false,
  };
  return readConfig(
    coordinatorConfig,
    new Map(Object.entries(settings).map(([key, value]) => [key, `${value}`])),
  );
}
