// The record counts of a share group, and the redrive of its dead letters: always a preview first.

import { count, counted } from "../format.ts";
import { Tiles } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Check, Field, useFields } from "../parts/form.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { Action } from "../parts/action.tsx";
import { useCall } from "../use_call.ts";
import { REDRIVE_GROUP } from "../../core/tools/queues/dead_letters.ts";

/** Apache Kafka does not report them. */
export interface QueueCounts {
  readonly inFlight?: number;
  readonly retried?: number;
  readonly deadLettered?: number;
  readonly discarded?: number;
  readonly expired?: number;
}

interface Letter {
  readonly deadLetter: string;
  readonly source: string;
  readonly deliveryCount: number | null;
  readonly reason: string | null;
  readonly sentTo: string | null;
}

const COLUMNS: Column<Letter>[] = [
  column("Dead letter", (row) => row.deadLetter),
  column("Source", (row) => row.source),
  figure("Attempts", (row) => row.deliveryCount),
  column("Reason", (row) => row.reason),
  column("Sent to", (row) => row.sentTo),
];

export function QueueTiles({ of }: { of: QueueCounts }) {
  return of.inFlight === undefined ? null : (
    <Tiles
      of={{
        "In flight": count(of.inFlight),
        "Retried": count(of.retried ?? null),
        "Dead-lettered": count(of.deadLettered ?? null),
        "Discarded": count(of.discarded ?? null),
        "Deleted unprocessed": count(of.expired ?? null),
      }}
    />
  );
}

const CONTROLS = {
  to: "To topic",
  "progress-group": "Progress group",
  again: "Also those already sent",
};

export function DeadLetters({ group }: { group: string }) {
  const [{ to, progress, again }, bind] = useFields({
    to: "",
    progress: "",
    again: "",
  });
  const configs = useCall<{ name: string; value: string | null }>({
    command: "config get",
    args: ["group", group],
  }, "once");
  const topic = configs.rows.find(({ name }) =>
    name === "errors.deadletterqueue.topic.name"
  )?.value;
  if (!topic) {
    return (
      <Card title="Dead letters" of={configs} canRefresh>
        <p class="empty">
          This group has no dead-letter topic, so it discards rejected records
          and those that are out of attempts.
        </p>
      </Card>
    );
  }
  return (
    <Action
      title="Dead letters"
      button={`Preview a redrive of ${topic}`}
      previewsReadOnly
      call={{
        command: "queue redrive",
        args: [topic],
        flags: {
          group,
          to,
          "progress-group": progress,
          again: again !== "",
        },
      }}
      controls={CONTROLS}
      show={(rows) => (
        <Table
          rows={rows as Letter[]}
          columns={COLUMNS}
          empty="There are no dead letters to send back."
        />
      )}
      confirm={({ length }) =>
        length > 0 ? `Redrive ${counted(length, "record")}` : null}
      done={(_, { rows }) => `Sent ${counted(rows.length, "record")}.`}
    >
      <Field label={CONTROLS.to} placeholder="their source" {...bind("to")} />
      <Field
        label={CONTROLS["progress-group"]}
        placeholder={REDRIVE_GROUP}
        {...bind("progress")}
      />
      <Check label={CONTROLS.again} {...bind("again")} />
    </Action>
  );
}
