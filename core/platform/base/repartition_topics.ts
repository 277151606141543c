// The names that Kafka Streams and kq's stream applications give to their internal topics.

/** A foreign-key join's topics have the join's name, or else a generated name with a number. */
const REPARTITION_TOPIC =
  /-(repartition|subscription-(registration|response)(-\d+)?-topic|SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$/;

/** Whether a stream application gives such a name to a topic whose processed records it purges. */
export function isRepartitionTopic(name: string): boolean {
  return REPARTITION_TOPIC.test(name);
}

/** Whether a topic may be a repartition topic or a changelog. It ignores case, because callers protect such topics. */
export function isStreamsInternalTopic(name: string): boolean {
  const lower = name.toLowerCase();
  return lower.endsWith("-changelog") || isRepartitionTopic(lower);
}

/** Whether a topic may hold the state of an application or a SQL query, which also has a topic of rows. */
export function isStateTopic(name: string): boolean {
  return isStreamsInternalTopic(name) || /^_confluent-ksql-.*-Rows$/.test(name);
}
