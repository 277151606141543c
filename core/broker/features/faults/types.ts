// The operations of fault injection, for `kq fault` and `kq/testing`.

/** Which requests fail, and how. Give `error`, `drop` or `delayMs`; a delay combines with the other two. */
export interface FaultRule {
  /** Responds with this Kafka error, such as `NOT_LEADER_OR_FOLLOWER`. Requires `api`. */
  readonly error?: string;
  /** Closes the connection without a response. */
  readonly drop?: boolean;
  readonly delayMs?: number;
  /** Whether the fault occurs before the broker handles the request (default), or after the write. */
  readonly when?: "before" | "after";
  /** Such as `Produce`. Default: all client APIs except ApiVersions and SASL. */
  readonly api?: string;
  readonly topic?: string;
  readonly clientId?: string;
  readonly broker?: number;
  /** Lets this many matching requests pass first. */
  readonly skip?: number;
  /** Stops after this many faults. Default: no limit. */
  readonly count?: number;
  /** From 0 to 1. Default: 1. */
  readonly probability?: number;
  /** The same seed selects the same matching requests. Default: 0. */
  readonly seed?: number;
}

/** An installed rule. */
export interface ActiveFault extends FaultRule {
  readonly id: string;
  /** How many requests it has affected. */
  readonly hits: number;
}

export type BrokerAction = "stop" | "start" | "restart" | "pause" | "resume";

export type FaultOperation =
  | { readonly kind: "list" }
  /** Fails if the operation would, and changes nothing. */
  | { readonly kind: "validate"; readonly operation: FaultOperation }
  | { readonly kind: "add"; readonly id: string; readonly rule: FaultRule }
  /** Removes all rules unless `id` is given. */
  | { readonly kind: "clear"; readonly id?: string }
  | { readonly kind: "rebalance"; readonly group: string }
  | {
    readonly kind: "broker";
    readonly action: BrokerAction;
    readonly brokerId: number;
    /** Reverts a stop or a pause after this time. */
    readonly durationMs?: number;
  };

/** Requests with this client id never fail, so that any rule can be removed again. */
export const FAULT_CLIENT_ID = "kq-fault";
