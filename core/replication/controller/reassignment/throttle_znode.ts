// The znode in which the controller records the reassignment throttles it has set, so
// that a later controller can remove them.
//
//   {"version":1,
//    "rates":{"BROKER":{"KEY":"VALUE"}},
//    "replicas":{"TOPIC":{"KEY":["PARTITION:BROKER",…]}},
//    "before":{"rates":…,"replicas":…}}        values set externally, which are kept

import {
  type NotedRate,
  type NotedReplica,
  rateKey,
  replicasKey,
  SIDES,
  type ThrottleNote,
} from "./decide_throttle.ts";
import {
  arrayOf,
  encodeJson,
  objectOf,
  parseObject,
} from "../../metadata/znode_layout.ts";

export const MOVE_THROTTLE = "/admin/kq_throttle";

export function encodeThrottle({ rates, replicas }: ThrottleNote): Uint8Array {
  return encodeJson({
    version: 1,
    rates: ratesObject(rates, ({ value }) => value),
    replicas: replicasObject(replicas),
    before: {
      rates: ratesObject(
        rates.filter(({ before }) => before !== null),
        ({ before }) => before,
      ),
      replicas: replicasObject(replicas.filter(({ isOthers }) => isOthers)),
    },
  });
}

function ratesObject(
  rates: readonly NotedRate[],
  valueOf: (rate: NotedRate) => string | null,
) {
  return grouped(
    rates,
    ({ brokerId }) => brokerId,
    (some) =>
      Object.fromEntries(
        some.map((each) => [rateKey(each.side), valueOf(each)]),
      ),
  );
}

function replicasObject(replicas: readonly NotedReplica[]) {
  return grouped(
    replicas,
    ({ topic }) => topic,
    (some) =>
      grouped(
        some,
        ({ side }) => replicasKey(side),
        (each) =>
          each.map(({ partition, brokerId }) => `${partition}:${brokerId}`),
      ),
  );
}

function grouped<R, V>(
  rows: readonly R[],
  nameOf: (row: R) => string | number,
  valueOf: (rows: readonly R[]) => V,
): Record<string, V> {
  return Object.fromEntries(
    [...Map.groupBy(rows, nameOf)].map(([name, some]) => [name, valueOf(some)]),
  );
}

/** @throws {LayoutError} */
export function parseThrottle(path: string, data: Uint8Array): ThrottleNote {
  const json = parseObject(path, data);
  const before = objectOf(json.before);
  const ratesBefore = objectOf(before.rates);
  const replicasBefore = objectOf(before.replicas);
  return {
    rates: Object.entries(objectOf(json.rates)).flatMap(([id, values]) =>
      SIDES.flatMap((side): NotedRate[] => {
        const key = rateKey(side);
        const value = objectOf(values)[key];
        if (value === undefined) return [];
        const others = objectOf(ratesBefore[id])[key];
        return [{
          brokerId: Number(id),
          side,
          value: String(value),
          before: others === undefined ? null : String(others),
        }];
      })
    ),
    replicas: Object.entries(objectOf(json.replicas)).flatMap((
      [topic, values],
    ) =>
      SIDES.flatMap((side) => {
        const key = replicasKey(side);
        const others = arrayOf(objectOf(replicasBefore[topic])[key]);
        return arrayOf(objectOf(values)[key]).map((entry): NotedReplica => {
          const [partition, brokerId] = String(entry).split(":").map(Number);
          const isOthers = others.includes(entry);
          return { topic, partition, brokerId, side, isOthers };
        });
      })
    ),
  };
}
