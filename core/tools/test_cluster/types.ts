// The options of a test cluster, and the messages between it and its parent process.

import type { FaultOperation } from "../../broker/features/faults/types.ts";

export type SettingValue = string | number | boolean;

export interface TestTopic {
  readonly name: string;
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config?: Readonly<Record<string, SettingValue>>;
}

export interface BrokerOptions {
  /** The number of brokers, with ids from 1. Default: 1. */
  readonly brokers?: number;
  /** Topics to create. */
  readonly topics?: readonly (string | TestTopic)[];
  /** Broker settings, as in `server.properties`. */
  readonly settings?: Readonly<Record<string, SettingValue>>;
  /** The path of a file for `kq apply`. */
  readonly apply?: string;
  /** Requires SASL: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512, as the super user `admin`. */
  readonly sasl?: boolean;
  /** Requires TLS, with a new CA. */
  readonly tls?: boolean;
  /** Also serves a schema registry, over HTTP and without authentication. */
  readonly registry?: boolean;
  /** Also produces and consumes over HTTP. With `sasl`, requests need HTTP Basic authentication. */
  readonly rest?: boolean;
  /** Enables fault injection. */
  readonly faults?: boolean;
}

/** How to connect to a test cluster. */
export interface ClusterInfo {
  /** `HOST:PORT,…` */
  readonly bootstrapServers: string;
  /** The same addresses as a list, by broker id. */
  readonly brokers: string[];
  /** A complete configuration for kq's clients. */
  readonly clientConfig: Readonly<Record<string, string>>;
  /** The variables that `kq run` sets. */
  readonly env: Readonly<Record<string, string>>;
  /** The super user, if `sasl` is set. */
  readonly sasl?: {
    readonly mechanism: "plain";
    readonly username: string;
    readonly password: string;
  };
  /** The CA certificate as PEM and as a file, if `tls` is set. */
  readonly tls?: { readonly ca: string; readonly caFile: string };
  /** The URL of the schema registry, if `registry` is set. */
  readonly registryUrl?: string;
  /** The URL of the REST server, if `rest` is set. */
  readonly restUrl?: string;
  /** The temporary directory, which is deleted when the cluster stops. */
  readonly directory: string;
}

/** One line of JSON on the cluster's standard input. The cluster stops at the end of the input. */
export type ClusterRequest =
  | { readonly kind: "start"; readonly options: BrokerOptions }
  | { readonly kind: "stop" }
  | {
    readonly kind: "moveLeader";
    readonly topic: string;
    readonly partition: number;
    readonly to?: number;
  }
  | FaultOperation;

/** One line of JSON on its standard output, after `RESPONSE_PREFIX`. */
export interface ClusterResponse {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: { readonly message: string; readonly exitCode: number };
}

export const RESPONSE_PREFIX = "kq-response ";

/** The only argument of the cluster's process. */
export const TEST_CLUSTER_WORD = "--test-cluster";
