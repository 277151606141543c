// The settings and metrics of each broker, for a bundle.

import type { Admin } from "../../client/admin.ts";
import { readMbeans } from "../../client/admin/mbeans.ts";
import { ConfigResourceType, ConfigSource } from "../../client/admin/types.ts";
import { isUnsupported } from "../../client/client_error.ts";
import { type Part, partOf } from "./part.ts";
import { shownSettings } from "./secrets.ts";

export interface BrokerParts {
  readonly parts: readonly Part[];
  /** False if every broker is known to run Apache Kafka. */
  readonly isKq: boolean;
}

export async function brokerParts(
  admin: Admin,
  brokerIds: readonly number[],
): Promise<BrokerParts> {
  const [settings, metrics] = await Promise.all([
    Promise.all(
      brokerIds.map((id) =>
        partOf(`settings/broker-${id}`, () => settingsOf(admin, id))
      ),
    ),
    Promise.all(
      brokerIds.map((id) =>
        partOf(`metrics/broker-${id}`, () => metricsOf(admin, id))
      ),
    ),
  ]);
  return {
    parts: [...settings, ...metrics],
    isKq: metrics.some((part) => !part.isUnsupported),
  };
}

async function settingsOf(
  admin: Admin,
  brokerId: number,
): Promise<Omit<Part, "name">> {
  const [{ error, entries }] = await admin.describeConfigs([
    { type: ConfigResourceType.broker, name: `${brokerId}` },
  ]);
  if (error !== null) throw error;
  const { set = [], defaults = [] } = Object.groupBy(
    entries,
    ({ source }) => source === ConfigSource.default ? "defaults" : "set",
  );
  return {
    content: { set: shownSettings(set), defaults: shownSettings(defaults) },
  };
}

async function metricsOf(
  { cluster }: Admin,
  brokerId: number,
): Promise<Omit<Part, "name">> {
  try {
    const mbeans = await readMbeans(cluster, brokerId, ["*:*"], {
      deadlineMs: cluster.deadline(),
    });
    return {
      content: Object.fromEntries(mbeans.map(({ domain, keys, attributes }) => [
        `${domain}:${Object.entries(keys).map((pair) => pair.join("="))}`,
        attributes,
      ])),
    };
  } catch (error) {
    if (!isUnsupported(error)) throw error;
    return {
      problem:
        "this broker runs Apache Kafka, which serves its metrics only over JMX",
      isUnsupported: true,
    };
  }
}
