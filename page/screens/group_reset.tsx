// Resets a group's offsets, always with a preview first.

import { useEffect, useState } from "preact/hooks";
import type { CallFlags } from "../../core/platform/base/command_call.ts";
import { counted, digits } from "../format.ts";
import { Badge } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Check, Choice, Field, Form, useFields } from "../parts/form.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { acceptanceOf } from "../harm.ts";
import { useCall } from "../use_call.ts";
import { useVisit } from "../visit.ts";
import { TIME_EXAMPLE, withZone } from "./message_search.tsx";
import { UndoButton } from "../parts/undo.tsx";
import { OneRecord } from "./messages.tsx";
import { useNextRecord } from "./next_record.ts";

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

/** By their flags; `skip` moves one partition past its next record. */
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

const ISOLATION_LEVELS = [
  ["", "either"],
  ["read_committed", "read_committed"],
  ["read_uncommitted", "read_uncommitted"],
] as const;

const COLUMNS: Column<Change>[] = [
  column("Topic", (row) => row.topic),
  figure("Partition", (row) => row.partition, digits),
  figure("Old offset", (row) => row.old, digits),
  figure("New offset", (row) => row.new, digits),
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
        ? <Badge tone="bad">rejected</Badge>
        : changed
        ? <Badge tone="good">done</Badge>
        : <Badge>preview</Badge>,
  ),
];

export function Reset({ group, topics, hasMembers, onChanged }: ResetProps) {
  const { mayWrite } = useVisit();
  const [request, setRequest] = useState<CallFlags | null>(null);
  const [fields, bind] = useFields({
    topic: "",
    partition: "",
    target: "to-earliest",
    value: "",
    live: "",
    isolation: "",
  }, () => setRequest(null));
  const isSkip = fields.target === "skip";
  const next = useNextRecord(
    isSkip && request
      ? { group, partition: `${request.topic}`, isolation: fields.isolation }
      : null,
  );
  // If the group has moved on since the preview, a shift would skip another record.
  const flags: CallFlags | null = !isSkip
    ? request
    : next.record
    ? { ...request, "to-offset": `${next.record.offset + 1}` }
    : null;
  const reset = useCall<Change>(
    flags && { command: "offset reset", args: [group], flags },
    "once",
  );
  useEffect(() => {
    if (flags?.execute && reset.exitCode !== null) onChanged();
  }, [reset.exitCode]);
  const { asks, example } = TARGETS[fields.target];
  const topic = fields.topic || (isSkip ? topics[0] ?? "" : "");
  const apply = () =>
    setRequest({ ...request, ...acceptanceOf(reset.notes), execute: true });
  const preview = () => {
    const { partition, target, value, live } = fields;
    // Once the earlier calls are gone from the screen, the same request runs them again.
    setRequest(null);
    setTimeout(() =>
      setRequest({
        topic: topic && partition ? `${topic}:${partition}` : topic,
        "all-topics": topic === "",
        ...!isSkip && { [target]: asks ? withZone(value) : true },
        live: live !== "",
      })
    );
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
      {isSkip && (
        <Choice
          label="Isolation level"
          of={ISOLATION_LEVELS}
          {...bind("isolation")}
        />
      )}
      {hasMembers && (
        <Check label="Make its members join again" {...bind("live")} />
      )}
      <button type="submit">Preview</button>
    </Form>
  );
  if (isSkip && !next.record) {
    return (
      <Card title="Reset offsets" of={next.search} form={form}>
        <p class="empty">{next.obstacle}</p>
      </Card>
    );
  }
  // Markers and gaps are no records.
  const rows = reset.rows.map((row) =>
    isSkip && row.difference! > 0 ? { ...row, difference: 1 } : row
  );
  return (
    <Card
      title="Reset offsets"
      of={reset}
      writes={flags?.execute === true}
      also={[next.search]}
      form={form}
    >
      {next.record && <OneRecord of={next.record} />}
      <Table
        rows={rows}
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
