// The record counts of a share group, and the redrive of its dead letters: always a preview first.

import { useState } from "preact/hooks";
import { count, counted } from "../format.ts";
import { Tiles } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Form } from "../parts/form.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { acceptanceOf } from "../harm.ts";
import { useCall } from "../use_call.ts";
import { useVisit } from "../visit.ts";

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

export function DeadLetters({ group }: { group: string }) {
  const { mayWrite } = useVisit();
  const [step, setStep] = useState<"preview" | "send" | null>(null);
  const [acceptance, setAcceptance] = useState({});
  const configs = useCall<{ name: string; value: string | null }>({
    command: "config get",
    args: ["group", group],
  }, "once");
  const topic = configs.rows.find(({ name }) =>
    name === "errors.deadletterqueue.topic.name"
  )?.value;
  const redrive = useCall<Letter>(
    topic && step
      ? {
        command: "queue redrive",
        args: [topic],
        flags: { group, "dry-run": step === "preview", ...acceptance },
      }
      : null,
    "once",
  );
  if (configs.exitCode !== 0) {
    return <Card title="Dead letters" of={configs} canRefresh />;
  }
  const preview = () => {
    setAcceptance({});
    setStep("preview");
    redrive.again();
  };
  const send = () => {
    setAcceptance(acceptanceOf(redrive.notes));
    setStep("send");
  };
  const form = topic
    ? (
      <Form onSubmit={preview}>
        <button type="submit">Preview a redrive of {topic}</button>
      </Form>
    )
    : (
      <p class="empty">
        This group has no dead-letter topic, so it discards rejected records and
        those that are out of attempts.
      </p>
    );
  return (
    <Card
      title="Dead letters"
      of={redrive}
      writes={step === "send"}
      form={form}
    >
      <Table
        rows={redrive.rows}
        columns={COLUMNS}
        empty="There are no dead letters to send back."
      />
      {step === "preview" && redrive.exitCode !== null &&
        redrive.rows.length > 0 && (
        <p class="empty">
          {mayWrite
            ? (
              <button
                type="button"
                class="danger"
                onClick={send}
              >
                Redrive {counted(redrive.rows.length, "record")}
              </button>
            )
            : "This console only reads. Run the command below without --dry-run, or set http.console=write."}
        </p>
      )}
    </Card>
  );
}
