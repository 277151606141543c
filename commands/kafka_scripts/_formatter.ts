// The flags with which Kafka's console consumers choose their output.

import { parseKeyValues } from "../../core/tools/cli/args/key_values.ts";
import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { readNamedFile } from "../../core/tools/cli/read_text.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { parseProperties } from "../../core/platform/config/properties.ts";
import { wantsLegacyOutput } from "./_legacy_output.ts";
import { type MessageFormat, messageFormat } from "./_message_format.ts";
import { offsetsFormat, offsetsTextFormat } from "./_offsets_format.ts";
import { text, texts } from "./_script.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

export const FORMATTER_FLAGS = {
  "formatter": text(
    "Kafka's DefaultMessageFormatter or OffsetsMessageFormatter",
  ),
  "formatter-property": {
    ...texts(
      "print.key, print.value, print.timestamp, print.partition, print.offset, print.headers, key.separator, line.separator, headers.separator or null.literal, as KEY=VALUE",
    ),
    also: ["property"],
  },
  "formatter-config": text("A file with formatter properties"),
  "key-deserializer": text(
    "Kafka's String, UUID, Bytes, Short, Integer, Long or Double deserializer",
  ),
  "value-deserializer": text("The same for values"),
} as const;

export function formatOf(
  context: CommandContext,
  flags: FlagValues<typeof FORMATTER_FLAGS>,
): MessageFormat {
  const formatter = flags.formatter?.split(/[.$]/).at(-1);
  if (formatter === "OffsetsMessageFormatter") {
    warnIgnored(context, flags, [
      "formatter-property",
      "formatter-config",
      "key-deserializer",
      "value-deserializer",
    ], `with ${formatter}`);
    return flags.formatter!.startsWith("kafka.coordinator.") &&
        wantsLegacyOutput(context)
      ? offsetsTextFormat
      : offsetsFormat;
  }
  if (formatter !== undefined && formatter !== "DefaultMessageFormatter") {
    throw new UsageError(
      `--formatter ${flags.formatter}: kq runs no Java classes; see kq consume --format and --decode`,
    );
  }
  const path = flags["formatter-config"];
  const properties = new Map([
    ...path === undefined
      ? []
      : parseProperties(readNamedFile(context, path), path).texts,
    ...parseKeyValues("--formatter-property", flags["formatter-property"]),
  ]);
  for (const part of ["key", "value"] as const) {
    const name = flags[`${part}-deserializer`];
    if (name !== undefined) properties.set(`${part}.deserializer`, name);
  }
  return messageFormat(properties);
}
