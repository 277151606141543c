// Warns about broker settings that have no effect.

import type { LoadedBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";

/** One line each. */
export function configRemarks(
  { withoutEffect, unknown, doubts }: Pick<
    LoadedBrokerConfig,
    "withoutEffect" | "unknown" | "doubts"
  >,
): string[] {
  const lines = [...doubts];
  if (unknown.length > 0) {
    lines.push(`not broker settings, ignored: ${unknown.join(", ")}`);
  }
  if (withoutEffect.length > 0) {
    lines.push(`no effect in kq: ${withoutEffect.join(", ")}`);
  }
  return lines;
}
