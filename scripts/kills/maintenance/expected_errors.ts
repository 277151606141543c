// The errors that the drill accepts, only while an application creates a topic and a group.
// The layout `kafka` lists the errors that the applications get from Apache Kafka.

import type { Layout } from "./site.ts";

/** In ZooKeeper mode, only brokers that are online count for a new topic. */
const TOO_FEW_BROKERS =
  /^\S+ create: .*(invalid.?replication.?factor|replication-factor is invalid)/i;

/**
 * These clients send CreateTopics to the controller in their last metadata, and do not look for another
 * if that broker has stopped since. librdkafka keeps connecting to it until its timeout.
 */
const CONNECTION_LOST = [
  /^librdkafka create: .*(code=_TRANSPORT|waiting for controller)/,
  /^kafkajs create: KafkaJSConnection(Closed)?Error/,
  /^aiokafka create: (KafkaConnectionError|NodeNotReadyError)/,
  /^franz-go create: .*unable to dial/,
];

/** @param error The application's name, and its error line. */
export function isExpected(layout: Layout, error: string): boolean {
  return CONNECTION_LOST.some((pattern) => pattern.test(error)) ||
    (layout === "ensemble" && TOO_FEW_BROKERS.test(error));
}
