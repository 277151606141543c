// The form that produces a record, by default with the topic's schemas.

import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { runToEnd } from "../use_call.ts";
import { Action, type Changes } from "../parts/action.tsx";
import { Warning } from "../parts/basics.tsx";
import {
  Check,
  Choice,
  Field,
  TextArea,
  trimmed,
  useFields,
} from "../parts/form.tsx";
import {
  encodeFlagOf,
  readTopicSchemas,
  TYPES,
  useTopicSchemas,
} from "./topic_schemas.ts";

const ENCODINGS = [
  ["text", "as text"],
  ["value", "value by its schema"],
  ["key", "key by its schema"],
  ["both", "both by their schemas"],
] as const;

const ANYWAY = "Even if it may miss its key";

/** Reads `name=value` or `name: value`. A name alone has the value null. */
function headerOf(line: string): { key: string; value: string | null } {
  const { index } = /=|:\s/.exec(line) ?? /:/.exec(line) ?? {};
  return index === undefined ? { key: trimmed(line), value: null } : {
    key: trimmed(line.slice(0, index)),
    value: trimmed(line.slice(index + 1)),
  };
}

export function ProduceRecord({ name, onChanged }: Changes & { name: string }) {
  const [
    { key, value, partition, tombstone, anyway, chosen, headers, ...declared },
    bind,
  ] = useFields(
    {
      headers: "",
      key: "",
      value: "",
      partition: "",
      tombstone: "",
      anyway: "",
      chosen: "",
      keyType: "",
      valueType: "",
    },
    undefined,
    ["key", "value"],
  );
  const schemas = useTopicSchemas(name);
  const types = { key: declared.keyType, value: declared.valueType };
  const encode = chosen ||
    encodeFlagOf(schemas.sides.filter((side) => types[side] === "")) || "text";
  // A null key or value is never encoded.
  const unencoded = schemas.sides.filter((side) =>
    encode !== side && encode !== "both" && types[side] !== "schema" &&
    (side === "key" ? key !== "" : !tombstone)
  );
  const input = JSON.stringify({
    key: key || undefined,
    value: tombstone ? null : value,
    partition: partition ? Number(partition) : undefined,
    headers: headers === ""
      ? undefined
      : headers.split("\n").filter((line) => line.trim() !== "").map(headerOf),
  });
  // Only this form of the command looks for the partition that has the key.
  const findsKey = tombstone !== "" && key !== "" && partition === "" &&
    headers === "";
  const check = async (): Promise<string | null> => {
    const [now, described] = await Promise.all([
      readTopicSchemas(name),
      runToEnd({ command: "topic describe", args: [name] }),
    ]);
    // The brokers would create it.
    if (described.exitCode === ExitCode.NOT_FOUND) {
      return `Nothing was sent, because the topic ${name} does not exist. The Topics screen can undelete or create it.`;
    }
    const isSame = now.failure === null
      ? `${now.sides}` === `${schemas.sides}`
      : schemas.failure !== null || encode !== "text";
    if (isSame) return null;
    schemas.again();
    return now.failure === null
      ? "Nothing was sent, because the topic's schemas have changed. Check “Encode”, and produce the record again."
      : "Nothing was sent, because the topic's schemas could not be read.";
  };
  return (
    <Action
      title="Produce a record"
      button={unencoded.length > 0 ? "Produce without the schema" : "Produce"}
      call={schemas.isLoading ? null : {
        command: "produce",
        args: [name],
        flags: {
          ...findsKey ? { key, tombstone: true } : { input: "ndjson" },
          "key-type": types.key,
          "value-type": types.value,
          yes: tombstone !== "" && anyway !== "",
          encode: encode !== "text"
            ? encode
            : unencoded.length > 0
            ? "none"
            : "",
        },
        input: findsKey ? undefined : input,
      }}
      check={check}
      controls={{
        encode: "Encode",
        partition: "Partition",
        "key-type": "Key type",
        "value-type": "Value type",
        yes: ANYWAY,
      }}
      done={() => "Acknowledged."}
      onChanged={onChanged}
    >
      <div class="line">
        <Field label="Key" placeholder="none" {...bind("key")} />
        <Field
          label="Partition"
          size="narrow"
          placeholder="any"
          pattern="[0-9]*"
          {...bind("partition")}
        />
        <Choice
          label="Encode"
          of={ENCODINGS}
          {...bind("chosen")}
          value={encode}
        />
        <Choice label="Key type" of={TYPES} {...bind("keyType")} />
        <Choice label="Value type" of={TYPES} {...bind("valueType")} />
        <Check label="Tombstone" {...bind("tombstone")} />
        {tombstone && <Check label={ANYWAY} {...bind("anyway")} />}
      </div>
      <div class="line">
        {!tombstone && <TextArea label="Value" rows={4} {...bind("value")} />}
        <TextArea
          label="Headers"
          rows={4}
          placeholder="name=value, one per line"
          {...bind("headers")}
        />
      </div>
      {schemas.isLoading && <p class="notes">Looking up the topic's schema…</p>}
      {schemas.failure !== null && encode === "text" && (
        <Warning>
          This topic may have a schema, but the registry could not be read:{" "}
          {schemas.failure}
        </Warning>
      )}
      {unencoded.map((side) => (
        <Warning key={side}>
          The {side}s of this topic have the schema {name}-{side}. A {side}{" "}
          written as text can stop the consumers that expect this schema.
        </Warning>
      ))}
    </Action>
  );
}
