// Resets a group's offsets, always with a preview first.

import { useEffect, useState } from "preact/hooks";
import type { Call, CallFlags } from "../../core/platform/base/command_call.ts";
import { counted, digits } from "../format.ts";
import { ChangeCard } from "../parts/action.tsx";
import { Badge } from "../parts/basics.tsx";
import {
  Button,
  Check,
  Choice,
  Field,
  Form,
  useFields,
} from "../parts/form.tsx";
import { Notes } from "../parts/notes.tsx";
import { Outdated } from "../parts/outcome.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { LIVE_LABEL } from "../parts/undo.tsx";
import { useChange } from "../use_change.ts";
import { TIME_EXAMPLE, withZone } from "../time.ts";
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
  /** Set if the other skipped offsets are known to be markers and gaps. */
  readonly skipsOneRecord?: boolean;
}

interface ResetProps {
  readonly group: string;
  readonly topics: readonly string[];
  readonly isShare: boolean;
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
    name: "by some offsets",
    asks: "Offsets",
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
    ({ difference, skipsOneRecord }) =>
      !difference
        ? "–"
        : difference < 0
        ? `reads ${counted(-difference, "offset")} again`
        : skipsOneRecord
        ? "skips 1 record"
        : `skips ${counted(difference, "offset")}`,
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

export function Reset({ group, topics, isShare, onChanged }: ResetProps) {
  /** Set while the card is about the group's next record. */
  const [skip, setSkip] = useState<{ isRenewed: boolean } | null>(null);
  const [fields, bind] = useFields({
    topic: "",
    partition: "",
    target: "to-earliest",
    value: "",
    live: "",
    isolation: "",
  }, () => {
    setSkip(null);
    change.clear();
  });
  const { partition, target, value, live, isolation } = fields;
  const isSkip = target === "skip";
  const { asks, example } = TARGETS[target];
  const topic = fields.topic || (isSkip ? topics[0] ?? "" : "");
  const scope = topic && partition ? `${topic}:${partition}` : topic;
  const callOf = (move: CallFlags): Call => ({
    command: "offset reset",
    args: [group],
    flags: {
      topic: scope,
      "all-topics": scope === "",
      ...move,
      live: live !== "",
      execute: true,
    },
  });
  const findNext = (isRenewed: boolean): void => {
    // Once the earlier calls are gone from the screen, the same search runs them again.
    setSkip(null);
    change.clear();
    setTimeout(() => setSkip({ isRenewed }));
  };
  const change = useChange({
    onApplied: onChanged,
    onOutdated: isSkip ? () => findNext(true) : undefined,
  });
  const next = useNextRecord(skip && { group, partition: scope, isolation });
  useEffect(() => {
    if (!next.record) return;
    const call = callOf({ "to-offset": `${next.record.offset + 1}` });
    change.start(call, "always", skip?.isRenewed);
  }, [next.record]);
  const preview = (): void =>
    isSkip ? findNext(false) : change.start(
      callOf({
        [target]: target === "to-datetime"
          ? withZone(value)
          : asks
          ? value
          : true,
      }),
      "always",
    );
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
      {!isShare && <Check label={LIVE_LABEL} {...bind("live")} />}
      <Button disabled={change.isRunning}>Preview</Button>
    </Form>
  );
  const show = (rows: readonly unknown[]) => (
    <Table
      rows={rows as Change[]}
      columns={COLUMNS}
      empty="There is nothing to move."
    />
  );
  const showSkip = (rows: readonly unknown[]) => (
    <>
      {next.record && <OneRecord of={next.record} />}
      {show(
        (rows as Change[]).map((row) => ({ ...row, skipsOneRecord: true })),
      )}
    </>
  );
  return (
    <ChangeCard
      title="Reset offsets"
      change={change}
      form={<fieldset disabled={change.isRunning}>{form}</fieldset>}
      controls={{ live: LIVE_LABEL, topic: "Topic" }}
      show={isSkip ? showSkip : show}
      showUndo={show}
      confirm={(rows, isComplete) =>
        isComplete && rows.length > 0
          ? `Reset ${counted(rows.length, "offset")}`
          : null}
      insist={live && !isSkip ? "Reset, wherever the group is" : undefined}
      canUndo
      onChanged={onChanged}
    >
      {skip && !next.record && (
        <>
          {skip.isRenewed && <Outdated />}
          {!!next.search.exitCode && <Notes of={next.search} isChange />}
          <p class="empty">
            {next.search.exitCode === null ? "Waiting…" : next.obstacle}
          </p>
        </>
      )}
    </ChangeCard>
  );
}
