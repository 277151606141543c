// What a broker is started with, and what its owner gets back.

import { servedApis } from "../apis.ts";
import type { BoundListener } from "../bound_listeners.ts";
import type { Broker, Trace } from "../broker.ts";
import type { MetadataQuorum } from "../metadata_quorum.ts";
import { MonitorServer } from "../monitor/monitor_server.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import type { ConsoleProgram } from "../features/console/console_routes.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Host } from "../../platform/host/host.ts";
import type { SendSpan } from "../../platform/host/spans.ts";
import type { LogDirsOptions } from "../../log/directories/log_dirs.ts";
import type { Program } from "../../platform/monitor/process_mbeans.ts";
import type { ObjectStore } from "../../platform/objects/object_store.ts";
import type { JaasSections } from "../../platform/security/sasl/jaas_logins.ts";

export interface BrokerOptions {
  readonly host: Host;
  readonly config: BrokerConfig;
  /** The texts that `config` was read from, by key. */
  readonly overrides: ReadonlyMap<string, string>;
  /** The sections of a JAAS file, by name. */
  readonly jaas?: JaasSections;
  /** Without it there is no console. */
  readonly forConsole?: ConsoleProgram;
  /** Opens the broker's session with the coordinator. */
  readonly connectZnodes: (trace: Trace) => Promise<ZnodeClient>;
  /** Omitted with `zookeeper.connect`. */
  readonly quorum?: MetadataQuorum;
  readonly trace: Trace;
  /** The process, as monitoring reports it. */
  readonly program?: Program;
  /** Used if `jmx.port` is not set. */
  readonly jmxPort?: number;
  /** Exports the trace of a request. */
  readonly sendSpan?: SendSpan;
  readonly onLoading?: LogDirsOptions["onLoading"];
  /** Opens `remote.log.storage.url`; if omitted, without environment variables. */
  readonly openStore?: (url: string) => Promise<ObjectStore>;
  /** Replaces the API table, to inject faults. */
  readonly wrapApis?: (apis: typeof servedApis) => typeof servedApis;
  /** Runs when the broker serves requests, before `/readyz` reports it ready. */
  readonly beforeReady?: (
    broker: Broker,
    listenerName: string,
  ) => Promise<void>;
}

export interface RunningBroker {
  /** What its handlers see. */
  readonly broker: Broker;
  /** In the order of the configuration. */
  readonly addresses: readonly BoundListener[];
  readonly httpAddresses: MonitorServer["addresses"];
  /** Resolves, never rejects, when the broker cannot go on; call `shutdown` then. */
  readonly failed: Promise<Error>;
  /**
   * Stops cleanly; a second call waits for the first.
   *
   * @returns False if the next start will have to recover.
   */
  shutdown(): Promise<boolean>;
}
