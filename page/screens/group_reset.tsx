// Resets a group's offsets, always with a preview first.

import { useEffect, useState } from "preact/hooks";
import type { CallFlags } from "../../core/platform/base/command_call.ts";
import { counted } from "../format.ts";
import { Badge } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Check, Choice, Field, Form, useFields } from "../parts/form.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { useCall } from "../use_call.ts";
import { useVisit } from "../visit.ts";
import { TIME_EXAMPLE, withZone } from "./message_search.tsx";
import { UndoButton } from "../parts/undo.tsx";

interface Change {
  readonly topic: string;
  readonly partition: number;
  readonly old: number | null;
  readonly new: number | null;
  readonly difference: number | null;
  readonly changed: boolean;
  readonly error?: string;
}

interface ResetProps {
  readonly group: string;
  readonly topics: readonly string[];
  readonly hasMembers: boolean;
  readonly onChanged: () => void;
}

/** By their flags; `skip` is a shift by 1 in one partition. */
const TARGETS: Readonly<
  Record<string, { name: string; asks?: string; example?: string }>
> = {
  "to-earliest": { name: "to the beginning" },
  "to-latest": { name: "to the end" },
  "to-datetime": { name: "to a time", asks: "Time", example: TIME_EXAMPLE },
  "to-offset": { name: "to an offset", asks: "Offset", example: "1200" },
  "shift-by": {
    name: "by some records",
    asks: "Records",
    example: "-100",
  },
  skip: { name: "past one record" },
};

const COLUMNS: Column<Change>[] = [
  column("Topic", (row) => row.topic),
  figure("Partition", (row) => row.partition),
  figure("Old offset", (row) => row.old),
  figure("New offset", (row) => row.new),
  column(
    "Effect",
    (row) => row.difference,
    ({ difference }) =>
      !difference
        ? "–"
        : difference < 0
        ? `reads ${counted(-difference, "record")} again`
        : `skips ${counted(difference, "record")}`,
  ),
  column(
    "State",
    (row) => row.error,
    ({ error, changed }) =>
      error
        ? <Badge tone="bad">refused</Badge>
        : changed
        ? <Badge tone="good">done</Badge>
        : <Badge>preview</Badge>,
  ),
];

export function Reset({ group, topics, hasMembers, onChanged }: ResetProps) {
  const { mayWrite } = useVisit();
  const [flags, setFlags] = useState<CallFlags | null>(null);
  const [fields, bind] = useFields({
    topic: "",
    partition: "",
    target: "to-earliest",
    value: "",
    live: "",
  }, () => setFlags(null));
  const reset = useCall<Change>(
    flags && { command: "offset reset", args: [group], flags },
    "once",
  );
  useEffect(() => {
    if (flags?.execute && reset.exitCode !== null) onChanged();
  }, [reset.exitCode]);
  const { asks, example } = TARGETS[fields.target];
  const isSkip = fields.target === "skip";
  const topic = fields.topic || (isSkip ? topics[0] ?? "" : "");
  const apply = () =>
    setFlags({
      ...flags,
      execute: true,
      // If the group has moved on since the preview, a shift would skip another record.
      ...isSkip &&
        { "shift-by": undefined, "to-offset": `${reset.rows[0].new}` },
    });
  const preview = () => {
    const { partition, target, value, live } = fields;
    setFlags({
      topic: topic && partition ? `${topic}:${partition}` : topic,
      "all-topics": topic === "",
      ...isSkip
        ? { "shift-by": "1" }
        : { [target]: asks ? withZone(value) : true },
      live: live !== "",
    });
    reset.again();
  };
  const form = (
    <Form onSubmit={preview}>
      <Choice
        label="Topic"
        of={[
          ...isSkip ? [] : [["", "all of the group's"] as const],
          ...topics.map((name) => [name, name] as const),
        ]}
        {...bind("topic")}
        value={topic}
      />
      {topic && (
        <Field
          label="Partition"
          size="narrow"
          placeholder={isSkip ? "" : "all"}
          pattern="[0-9]*"
          required={isSkip}
          {...bind("partition")}
        />
      )}
      <Choice
        label="Move"
        of={Object.entries(TARGETS).map(([flag, { name }]) => [flag, name])}
        {...bind("target")}
      />
      {asks && (
        <Field label={asks} placeholder={example} required {...bind("value")} />
      )}
      {hasMembers && (
        <Check label="Make its members join again" {...bind("live")} />
      )}
      <button type="submit">Preview</button>
    </Form>
  );
  return (
    <Card title="Reset offsets" of={reset} form={form}>
      <Table
        rows={reset.rows}
        columns={COLUMNS}
        empty="There is nothing to move."
      />
      {reset.exitCode === 0 && !flags?.execute && (
        <p class="empty">
          {mayWrite
            ? (
              <button
                type="button"
                class="danger"
                onClick={apply}
              >
                Reset {counted(reset.rows.length, "offset")}
              </button>
            )
            : "This console only reads. Run the command below with --execute, or set http.console=write."}
        </p>
      )}
      {reset.undo && <UndoButton steps={reset.undo} onChanged={onChanged} />}
    </Card>
  );
}
