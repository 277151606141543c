import { deepStrictEqual, throws } from "node:assert/strict";
import { type ConfigEntry, ConfigResourceType, ConfigSource } from "./types.ts";
import { withChanges } from "./legacy_alter_configs.ts";

const TOPIC = { type: ConfigResourceType.topic, name: "t" };

function entry(
  name: string,
  value: string | null,
  rest: Partial<ConfigEntry> = {},
): ConfigEntry {
  return {
    name,
    value,
    source: ConfigSource.dynamicTopic,
    isReadOnly: false,
    isSensitive: false,
    type: 0,
    synonyms: [],
    documentation: null,
    ...rest,
  };
}

Deno.test("withChanges() keeps a topic's overrides, and copies no defaults", () => {
  const source = ConfigSource.default;
  const entries = [
    entry("retention.ms", "5"),
    entry("segment.ms", "6"),
    entry("cleanup.policy", "delete", { source }),
    entry("max.message.bytes", "7", { source }),
  ];
  deepStrictEqual(
    withChanges(TOPIC, entries, [
      { name: "retention.ms", operation: "set", value: "9" },
      { name: "segment.ms", operation: "delete", value: null },
      { name: "cleanup.policy", operation: "append", value: "compact" },
    ]),
    { "retention.ms": "9", "cleanup.policy": "delete,compact" },
  );
});

Deno.test("withChanges() fails rather than lose a value that is not reported", () => {
  const entries = [entry("secret", null, { isSensitive: true })];
  const set = (name: string) =>
    withChanges(TOPIC, entries, [{ name, operation: "set", value: "1" }]);
  throws(() => set("retention.ms"), /do not return the value of secret/);
  deepStrictEqual(set("secret"), { secret: "1" });
});
