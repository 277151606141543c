// The group coordinator's assignors, and their names in the configuration.

import { rangeAssignor } from "./range.ts";
import type { ServerAssignor } from "./server_assignor.ts";
import { uniformAssignor } from "./uniform.ts";

const assignors = [
  { assignor: uniformAssignor, className: "UniformAssignor" },
  { assignor: rangeAssignor, className: "RangeAssignor" },
];

const PACKAGE = "org.apache.kafka.coordinator.group.assignor.";

/**
 * The assignors of a group coordinator, the default first.
 *
 * @param configured `group.consumer.assignors`: names, or Kafka 3.9's class names.
 * Unknown ones are ignored; if none is left, all assignors are available.
 */
export function serverAssignors(
  configured: readonly string[],
): readonly ServerAssignor[] {
  const found = configured.flatMap((name) => {
    const row = assignors.find(({ assignor, className }) =>
      name === assignor.name || name === PACKAGE + className
    );
    return row === undefined ? [] : [row.assignor];
  });
  return found.length > 0 ? found : assignors.map(({ assignor }) => assignor);
}
