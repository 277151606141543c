// How a feature plugs into a broker. The built-in ones are listed in `features/mod.ts`.

import type { Logger } from "../../platform/logging/logger.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import type { BrokerListener } from "../../platform/config/broker/listeners.ts";
import type { MemoryBudgets } from "../../platform/config/broker/memory_budgets.ts";
import type { BrokerLogger } from "../../platform/config/log_levels.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Host } from "../../platform/host/host.ts";
import type { TlsServer } from "../../platform/host/tls/tls.ts";
import type { MbeanRow } from "../../platform/monitor/mbean.ts";
import type { LinkSecurity } from "../../platform/rpc/client.ts";
import type { BrokerEndpoint } from "../../replication/metadata/cluster_image.ts";
import type { PeerBrokers } from "../../replication/replicas/peer_brokers.ts";
import type { AppendCheck } from "../append/admission.ts";
import type { SaslListeners } from "../auth/sasl_listeners.ts";
import type { RemoteLogs } from "../common/remote_logs.ts";
import type { DeletedTopics } from "../deleted_topics/deleted_topics.ts";
import type { MetadataKeeper } from "../metadata_copy/metadata_keeper.ts";
import type { Broker, FeatureRoute } from "./broker.ts";
import type { ServedApi } from "./context.ts";

/** A feature's declaration. It holds no state: a broker may start it again after a restart. */
export interface BrokerFeature<Opened = unknown> {
  /** Their handlers find the feature's state with `broker.features.get`. */
  readonly apis?: readonly ServedApi[];
  /** Topic settings that hold the feature's state. Tools never export, change or prune them. */
  readonly managedSettings?: readonly string[];
  /** Runs before the broker touches its data: binds ports and checks settings. */
  open?(setup: FeatureSetup): Promise<Opened>;
  /** Runs before the first request is served, with the result of `open`. */
  start?(served: Served, opened: Opened): RunningFeature;
}

/** What a started feature adds to its broker. */
export interface RunningFeature {
  /** The object that `broker.features.get` returns for its class. */
  readonly service?: object;
  readonly appendCheck?: AppendCheck;
  /** Only tiered storage has this. */
  readonly remoteLogs?: RemoteLogs;
  /** Serves paths of the HTTP port that monitoring does not use. */
  readonly route?: FeatureRoute;
  /** Called once, when metrics are first read. */
  mbeans?(): MbeanRow[];
  /** Replaces the API table that clients reach. */
  wrapApis?(apis: readonly ServedApi[]): readonly ServedApi[];
  /** Finishes the work that needs a serving broker, before a shutdown begins. */
  drain?(): Promise<void>;
  stop?(): void;
}

export interface FeatureSetup {
  readonly host: Host;
  readonly config: BrokerConfig;
  readonly budgets: MemoryBudgets;
  readonly logger: Logger;
  openTls(listener: BrokerListener): Promise<(() => TlsServer) | null>;
  /** Registers what to close when the broker stops, or fails to start. */
  onClose(close: () => void): void;
}

/** A broker that has joined its cluster, as features and the HTTP port see it. */
export interface Served {
  readonly broker: Broker;
  readonly peers: PeerBrokers;
  readonly links: LinkSecurity;
  readonly session: ZnodeClient;
  readonly keeper: MetadataKeeper;
  readonly deleted: DeletedTopics;
  readonly logins: SaslListeners;
  /** The API table, before any feature has wrapped it. */
  readonly apis: readonly ServedApi[];
  /** The endpoints as advertised at startup. */
  readonly endpoints: readonly BrokerEndpoint[];
  /** All settings as they were given. */
  readonly texts: ReadonlyMap<string, string>;
  readonly loggerOf: (part: keyof typeof BrokerLogger) => Logger;
}
