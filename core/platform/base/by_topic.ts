// Groups partitions by topic, which is how Kafka's requests and responses list them.

/** Groups items by topic. Topics are in order of first appearance. */
export function byTopic<T extends { readonly topic: string }>(
  items: Iterable<T>,
): Map<string, T[]> {
  return Map.groupBy(items, ({ topic }) => topic);
}

/** Lists each topic's name with its partition numbers. */
export function partitionsByTopic(
  partitions: Iterable<{ readonly topic: string; readonly partition: number }>,
): { readonly name: string; readonly partitions: number[] }[] {
  return Array.from(byTopic(partitions), ([name, items]) => ({
    name,
    partitions: items.map(({ partition }) => partition),
  }));
}
