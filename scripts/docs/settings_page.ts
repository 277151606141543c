// The settings reference, from the configuration tables.

import { brokerConfig } from "../../core/platform/config/broker/broker_config.ts";
import {
  adminConfig,
  consumerConfig,
  producerConfig,
} from "../../core/platform/config/client/client_config.ts";
import { shareConsumerConfig } from "../../core/platform/config/client/share_consumer_config.ts";
import { groupConfig } from "../../core/platform/config/group/group_config.ts";
import { streamsConfig } from "../../core/platform/config/client/streams_config.ts";
import { coordinatorConfig } from "../../core/platform/config/coordinator/coordinator_config.ts";
import type { ConfigRows } from "../../core/platform/config/row.ts";
import {
  type ConfigTable,
  defaultValue,
} from "../../core/platform/config/table.ts";
import { topicConfig } from "../../core/platform/config/topic/topic_config.ts";
import { describeRow, formatValue } from "../../core/platform/config/value.ts";
import { code, escapeText, page, table } from "./markdown.ts";

const SCOPES: Readonly<Record<string, ConfigTable<ConfigRows>>> = {
  "Broker": brokerConfig,
  "Topic": topicConfig,
  "Group": groupConfig,
  "Coordinator ensemble": coordinatorConfig,
  "Producer": producerConfig,
  "Consumer": consumerConfig,
  "Share consumer": shareConsumerConfig,
  "Admin client": adminConfig,
  "Streams": streamsConfig,
};

function section(
  title: string,
  { keys, rows }: ConfigTable<ConfigRows>,
): string[] {
  const unused = keys.filter((key) => rows[key].effect === "none");
  const used = keys.filter((key) => rows[key].effect !== "none").map((key) => {
    const row = rows[key];
    const dynamic = (row.dynamic ?? "no") === "no"
      ? ""
      : ` Dynamic: ${row.dynamic}.`;
    return [
      code(key),
      row.default === undefined
        ? "required"
        : code(formatValue(row, defaultValue(row)) ?? ""),
      escapeText(describeRow(row)),
      escapeText(row.doc) + dynamic,
    ];
  });
  return [
    `## ${title}`,
    table(["setting", "default", "values", "meaning"], used),
    unused.length === 0
      ? ""
      : `Known, but not used by kq: ${unused.map(code).join(", ")}.`,
  ];
}

/** The text of docs/reference/settings.md. */
export function settingsPage(): string {
  return page("Settings reference", [
    "[Configuration](configuration.md) explains where settings come from. A dynamic setting changes without a restart, with [exceptions for listeners](configuration.md#dynamic-settings).",
    "An unused setting that asks for protection, such as a policy class, stops the start. Other unused settings are ignored.",
    ...Object.entries(SCOPES).flatMap(([title, settings]) =>
      section(title, settings)
    ),
  ]);
}
