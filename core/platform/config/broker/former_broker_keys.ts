// Broker settings of Kafka 0.10 to 2.8 that later releases removed. The address
// settings work as they did there:
//
//   listeners             PLAINTEXT://[host.name]:[port]
//   advertised.listeners  PLAINTEXT://[advertised.host.name]:[advertised.port], if
//                         either is set; the other is as in host.name and port
//
// Source: Kafka documentation 2.8, "Broker Configs"; observed: the listeners that
// KafkaConfig of 2.3.1 and 2.8.2 reads out of such files.

import type { ConfigPosition } from "../config_error.ts";
import type { Properties } from "../properties.ts";

/** Former settings that are not about addresses, with the message for each. */
const OTHERS: { readonly [key: string]: string } = {
  "quota.consumer.default": "kq does not limit clients yet",
  "quota.producer.default": "kq does not limit clients yet",
  "zookeeper.sync.time.ms": "without effect, as it was in Apache Kafka",
};

/** The default address. */
interface DefaultAddress {
  readonly host: string;
  readonly port: number;
}

/**
 * Replaces former settings with their current equivalents.
 *
 * @returns One message for each setting.
 */
export function replaceFormerKeys(
  { texts, positions }: Properties,
  fallback: DefaultAddress,
): string[] {
  const remarks: string[] = [];
  const take = (key: string): Taken | undefined => {
    const text = texts.get(key)?.trim();
    const position = positions.get(key);
    if (text === undefined) return undefined;
    texts.delete(key);
    positions.delete(key);
    return { key, text, position };
  };
  const host = take("host.name");
  let port = take("port");
  if (port !== undefined && /^tcp:\/\//.test(port.text)) {
    remarks.push(
      `port: ${port.text} comes from a Kubernetes variable, and is not a port`,
    );
    port = undefined;
  }
  const advertisedAs = [
    take("advertised.host.name"),
    take("advertised.port"),
  ] as const;
  const listeningHost = host?.text ?? fallback.host;
  const listeningPort = port?.text ?? String(fallback.port);
  const put = (
    key: string,
    former: readonly (Taken | undefined)[],
    address: string,
  ) => {
    const given = former.filter((each) => each !== undefined);
    if (given.length === 0) return;
    const names = given.map((each) => each.key).join(" and ");
    if (texts.has(key)) {
      remarks.push(`${names}: ignored because ${key} is set`);
      return;
    }
    texts.set(key, address);
    const position = given[0].position;
    if (position !== undefined) positions.set(key, position);
    remarks.push(`${names}: treated as ${key}=${address}`);
  };
  put("listeners", [host, port], addressText(listeningHost, listeningPort));
  put(
    "advertised.listeners",
    advertisedAs,
    addressText(
      advertisedAs[0]?.text ?? host?.text ?? "",
      advertisedAs[1]?.text ?? listeningPort,
    ),
  );
  for (const [key, remark] of Object.entries(OTHERS)) {
    if (take(key) !== undefined) remarks.push(`${key}: ${remark}`);
  }
  return remarks;
}

interface Taken {
  readonly key: string;
  readonly text: string;
  readonly position: ConfigPosition | undefined;
}

function addressText(host: string, port: string): string {
  return `PLAINTEXT://${host.includes(":") ? `[${host}]` : host}:${port}`;
}
