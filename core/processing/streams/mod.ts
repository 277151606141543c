// Stream processing: topologies, and a driver to test them.

export * from "./api.ts";
export { streamsBuilder } from "./builder/streams_builder.ts";
export {
  type InputTopic,
  type OutputTopic,
  type TestDriver,
  testDriver,
  type TestDriverHooks,
  type TopicSerdes,
} from "./driver/test_driver.ts";
export type { Source } from "./message.ts";
export type { StreamsMetric } from "./metrics/meters.ts";
export type { Context, Processor } from "./processor.ts";
export type { Serde, Windowed } from "./serde.ts";
export { serdes } from "./serdes.ts";
export type { BadRecordHook } from "./task/task_host.ts";
export { Topology } from "./topology/topology.ts";
export { TopologyError } from "./topology/topology_error.ts";
export type {
  KeyValueStore,
  SessionStore,
  Stamped,
  VersionedStore,
  WindowStore,
} from "./stores/store_api.ts";
// The types of arguments.
export type {
  ByteTable,
  ByteTables,
  StoreFactory,
} from "./stores/byte_table.ts";
export type { InputRecord } from "./task/task_host.ts";
export type {
  Changelog,
  Repartition,
  StoreKind,
  StorePlan,
} from "./topology/plan.ts";
export type { AnySerde, StoreDraft } from "./topology/store_plans.ts";
export type { SinkOptions, SourceOptions } from "./topology/topology.ts";
