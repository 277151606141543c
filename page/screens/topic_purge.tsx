// Deletes a topic's oldest records, always with a preview first.

import { Action, type Changes } from "../parts/action.tsx";
import { Check, Choice, Field, useFields } from "../parts/form.tsx";
import { TIME_EXAMPLE, withZone } from "../time.ts";

const COMPACTED = "Also if the topic is compacted";

const RANGES = [["time", "before a time"], ["offset", "before an offset"], [
  "all",
  "all",
]] as const;

export function PurgeTopic({ name, onChanged }: Changes & { name: string }) {
  const [{ range, time, offset, partition, compacted }, bind] = useFields({
    range: "time",
    time: "",
    offset: "",
    partition: "",
    compacted: "",
  });
  const flags = range === "all"
    ? { all: true }
    : { before: range === "time" ? `@${withZone(time)}` : offset };
  return (
    <Action
      title="Purge records"
      button="Preview the purge"
      confirm="Delete these records for good"
      controls={{ compacted: COMPACTED, before: "Before", all: "all" }}
      call={{
        command: "topic purge",
        args: [partition ? `${name}:${partition}` : name],
        flags: { ...flags, compacted: compacted !== "", yes: true },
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
      <Check label={COMPACTED} {...bind("compacted")} />
    </Action>
  );
}
