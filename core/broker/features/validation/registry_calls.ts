// The calls between a broker's main thread and its registry thread.

import { HostError } from "../../../platform/host/host.ts";
import type { HttpExchange } from "../../../platform/host/http.ts";
import { RejectedRecordsError } from "../../../platform/record/validate_checks.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { SchemaError } from "../../../processing/schemas/errors.ts";
import type { RegistryAudit } from "../../../processing/schemas/registry/audit_change.ts";
import {
  type Registry,
  RegistryError,
} from "../../../processing/schemas/registry/registry.ts";
import type { FoundSchema } from "../../../processing/schemas/registry/subject_validators.ts";
import type { SchemasTopic } from "./schemas_topic.ts";
import type { RecordsToValidate } from "./validate_records.ts";
import { MIB } from "../../../platform/base/units.ts";

export const ERROR_CLASSES = [
  RejectedRecordsError,
  KafkaError,
  RegistryError,
  SchemaError,
  HostError,
];

interface MemoryLimits {
  /** The stored schemas and settings. */
  readonly stateBytes: number;
  /** The compiled schemas of each of the two threads. */
  readonly cacheBytes: number;
  /** The bodies of one principal's requests in flight. */
  readonly bodyBytes: number;
  /** One validated key or value. Its text and its parsed form are each allocated in one step. */
  readonly valueBytes: number;
}

/** Divides the heap of the registry's thread. The rest is for the step in progress. */
export function memoryLimits(heapBytes: number = 1024 * MIB): MemoryLimits {
  return {
    stateBytes: heapBytes / 4,
    cacheBytes: heapBytes / 8,
    bodyBytes: heapBytes / 16,
    valueBytes: Math.floor(heapBytes / 16),
  };
}

/** Where validation gets its schemas. The caches are emptied when this changes. */
export interface SchemaOrigin {
  /** Of `_schemas`, whose ids are assigned again if it is recreated. */
  readonly topicId: string;
  /** True with `confluent.schema.registry.url`. */
  readonly isExternal: boolean;
}

type RegistryCall = (method: keyof Registry, args: unknown[]) => unknown;

export type RequestHead = Pick<HttpExchange, "method" | "path" | "query"> & {
  readonly principal: string;
  readonly accept: string | null;
};

/** What the registry thread serves. */
export type ServiceMethods = {
  ping(): void;
  readonly registry: RegistryCall;
  /** Serves a request of the REST API, whose user is authenticated. */
  respond(requestId: number, head: RequestHead): Promise<void>;
  /** The source is `null` unless the main thread can compile it without delaying clients. */
  lookUp(
    origin: SchemaOrigin,
    id: number,
    principal: string,
  ): Promise<FoundSchema | null>;
  /** Throws the error to reject the records with. */
  validate(origin: SchemaOrigin, records: RecordsToValidate): Promise<void>;
};

/** What the main thread serves: all I/O, and the decisions about users. */
export type BrokerMethods =
  & Pick<
    SchemasTopic,
    "topicId" | "clusterId" | "startOffset" | "fetch" | "append"
  >
  & {
    readonly external: RegistryCall;
    warn(line: string): void;
    /** The next piece of a request's body; `null` at its end. */
    readBody(requestId: number): Promise<Uint8Array | null>;
    requireWrite(requestId: number, topic: string): Promise<void> | void;
    throttle(requestId: number, sizeBytes: number): Promise<void> | void;
    audit(requestId: number, ...args: Parameters<RegistryAudit>): void;
    begin(requestId: number, ...args: Parameters<HttpExchange["begin"]>): void;
    write(requestId: number, text: string): Promise<void>;
  };

/** The registry of the other thread. */
export function remoteRegistry(call: RegistryCall): Registry {
  const remote = (method: keyof Registry) => (...args: unknown[]) =>
    call(method, args) as Promise<never>;
  return {
    byId: remote("byId"),
    version: remote("version"),
    ids: remote("ids"),
    subjects: remote("subjects"),
    register: remote("register"),
    remove: remote("remove"),
  };
}

/** The other end of `remoteRegistry`. */
export function servedRegistry(registry: () => Registry): RegistryCall {
  return (method, args) => {
    const target = registry();
    return Reflect.apply(target[method], target, args);
  };
}

/** What the main thread serves to supervise the other one. */
export type SupervisorMethods = {
  /** The principal of the steps that follow: empty for the broker, and `null` for the replay of `_schemas`. */
  worksFor(principal: string | null): void;
};
