// MBeans for the usage and throttle time of clients with quotas. There is one MBean per
// quota entity: a user, a client id, or both.
//
// Source: Kafka documentation, "Monitoring".

import { encodeName } from "../../replication/metadata/entity_admin.ts";
import { type MbeanRow, Rows, subjects } from "../../platform/monitor/mbean.ts";
import { quotedIfOdd } from "../../platform/monitor/object_name.ts";
import type { Broker } from "../api/broker.ts";

const KINDS = [
  ["Produce", "producer_byte_rate", "byte-rate"],
  ["Fetch", "consumer_byte_rate", "byte-rate"],
  ["Request", "request_percentage", "request-time"],
] as const;

interface Usage {
  readonly user?: string;
  readonly clientId?: string;
  readonly perSecond: number;
  readonly waitMs: number;
}

const USER = { user: ({ user }: Usage) => encodeName(user!.toWellFormed()) };
const CLIENT = { "client-id": ({ clientId }: Usage) => quotedIfOdd(clientId!) };

export function quotaRows({ quotas }: Broker): MbeanRow[] {
  return KINDS.flatMap(([type, key, used]) =>
    [USER, CLIENT, { ...USER, ...CLIENT }].flatMap((tags) => {
      const all = () =>
        quotas.usage().filter((each) =>
          each.key === key && (each.user !== undefined) === ("user" in tags) &&
          (each.clientId !== undefined) === ("client-id" in tags)
        );
      return [
        ...new Rows(`kafka.server:type=${type}`, subjects<Usage>(all, tags))
          .plain({
            double: {
              [used]: ({ perSecond }) => perSecond,
              "throttle-time": ({ waitMs }) => waitMs,
            },
          }),
      ];
    })
  );
}
