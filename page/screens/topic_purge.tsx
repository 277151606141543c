// Deletes a topic's oldest records, always with a preview first.

import type { Call } from "../../core/platform/base/command_call.ts";
import { Action, type Changes } from "../parts/action.tsx";
import { Choice, Field, useFields } from "../parts/form.tsx";
import { TIME_EXAMPLE, withZone } from "./message_search.tsx";

interface Purged {
  readonly topic: string;
  readonly partition: number;
  readonly beforeOffset: number;
}

const RANGES = [["time", "before a time"], ["offset", "before an offset"], [
  "all",
  "all",
]] as const;

export function PurgeTopic({ name, onChanged }: Changes & { name: string }) {
  const [{ range, time, offset, partition }, bind] = useFields({
    range: "time",
    time: "",
    offset: "",
    partition: "",
  });
  const flags = range === "all"
    ? { all: true }
    : { before: range === "time" ? `@${withZone(time)}` : offset };
  return (
    <Action
      title="Purge records"
      button="Preview the purge"
      confirm={{
        button: "Delete these records for good",
        callOf: (rows) => purgeOf(rows as Purged[]),
      }}
      call={{
        command: "topic purge",
        args: [partition ? `${name}:${partition}` : name],
        flags,
      }}
      done={() => "Purged. This cannot be undone."}
      onChanged={onChanged}
    >
      <Choice label="Records to delete" of={RANGES} {...bind("range")} />
      {range === "time" && (
        <Field
          label="Before"
          placeholder={TIME_EXAMPLE}
          required
          {...bind("time")}
        />
      )}
      {range === "offset" && (
        <Field
          label="First offset to keep"
          pattern="[0-9]+"
          required
          {...bind("offset")}
        />
      )}
      <Field
        label="In partition"
        size="narrow"
        placeholder="all"
        pattern="[0-9]*"
        {...bind("partition")}
      />
    </Action>
  );
}

/** Uses the preview's offsets, so that records that have arrived since then are kept. */
function purgeOf(rows: readonly Purged[]): Call {
  const partitions = rows.map(({ topic, partition, beforeOffset }) => ({
    topic,
    partition,
    offset: beforeOffset,
  }));
  return {
    command: "topic purge",
    flags: { "offset-json-file": "-", yes: true },
    input: JSON.stringify({ partitions }),
  };
}
