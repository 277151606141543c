// Tiered storage: copies closed segments to an object store, and reads them from there.

import { ConfigError } from "../../../platform/config/config_error.ts";
import {
  type ObjectStore,
  ObjectStoreError,
} from "../../../platform/objects/object_store.ts";
import { openObjectStore } from "../../../platform/objects/open_store.ts";
import type { BrokerFeature, FeatureSetup } from "../../api/feature.ts";
import { describeTieredLog } from "./describe_tiered_log.ts";
import { RemoteLogManager } from "./remote_log_manager.ts";
import { tieredRows } from "./tiered_mbeans.ts";
import { ZnodeClaimRegistry } from "../../common/claim_registry.ts";
import {
  diskFingerprints,
  hasNewDisks,
  placeFingerprint,
} from "../../auth/broker_fingerprints.ts";
import { claimTieredStore } from "./claim_tiered_store.ts";

export interface TieredOptions {
  /** Opens `remote.log.storage.url`; if omitted, without environment variables. */
  readonly openStore?: (
    url: string,
    credentialsFile: string | null,
  ) => Promise<ObjectStore>;
}

export function tieredFeature(
  options: TieredOptions,
): BrokerFeature<{ store: ObjectStore | null; isNew: boolean }> {
  return {
    apis: [describeTieredLog, claimTieredStore],
    open: async (setup) => {
      const store = await openStore(setup, options);
      return {
        store,
        isNew: store !== null && hasNewDisks(setup.host, setup.config),
      };
    },
    start: ({ broker, session, deleted, loggerOf }, { store, isNew }) => {
      const { host, config } = broker;
      const disks = store === null ? [] : diskFingerprints(host, config);
      const own = store === null
        ? []
        : [...disks, placeFingerprint(host, config)];
      const manager = new RemoteLogManager({
        host,
        cluster: broker.cluster,
        config: () => broker.config,
        store,
        metrics: broker.metrics.tiered,
        losses: broker.metrics.replication.losses,
        partitions: broker.partitions,
        logsAtStart: () => [...broker.logDirs.logs()],
        trash: deleted,
        registry: new ZnodeClaimRegistry(session, "tiered"),
        fingerprints: { own, proofs: isNew ? own : disks },
        logger: loggerOf("logs"),
      });
      manager.start();
      return {
        service: manager,
        remoteLogs: manager,
        mbeans: () => tieredRows(broker, manager),
        stop: () => manager.close(),
      };
    },
  };
}

/** Sends no request: a broker also starts while the store is down. */
export async function openStore(
  { host, config }: Pick<FeatureSetup, "host" | "config">,
  options: TieredOptions,
): Promise<ObjectStore | null> {
  const key = "remote.log.storage.url";
  const url = config[key];
  if (!url) return null;
  const credentialsFile = config["remote.log.storage.credentials.file"];
  try {
    return await (options.openStore?.(url, credentialsFile) ??
      openObjectStore(url, { host, env: noEnvironment, credentialsFile }));
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error;
    throw new ConfigError(`${key}: ${error.message}`, { key });
  }
}

/** Without an environment, no credentials are looked up over the network. */
function noEnvironment(name: string): string | undefined {
  return name === "AWS_EC2_METADATA_DISABLED" ? "true" : undefined;
}
