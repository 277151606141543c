// The metrics of producers and consumers, under the names of Kafka's Java client.

/** One value, at the time when it was read. */
export interface ClientMetric {
  /** Such as `producer-metrics`. */
  readonly group: string;
  /** Such as `record-send-total`. */
  readonly name: string;
  /** `client-id` and, for the value of a partition, `topic` and `partition`. */
  readonly tags: Readonly<Record<string, string>>;
  readonly value: number;
}

export function clientMetrics(
  { clientId }: { readonly clientId: string },
  group: string,
  values: Readonly<Record<string, number>>,
  tags: ClientMetric["tags"] = {},
): ClientMetric[] {
  return Object.entries(values).map(([name, value]) => ({
    group,
    name,
    tags: { "client-id": clientId, ...tags },
    value,
  }));
}
