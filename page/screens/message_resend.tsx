// Sends one record again, with `kq queue redrive`. That reads it from the broker, so it does not matter how the page shows it.

import { useRef } from "preact/hooks";
import { Action } from "../parts/action.tsx";
import { Field, useFields } from "../parts/form.tsx";
import { readTopicSchemas } from "./topic_schemas.ts";

interface ResendProps {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export function Resend({ topic, partition, offset }: ResendProps) {
  const [{ to }, bind] = useFields({ to: "" });
  const warnedOf = useRef("");
  const check = async (): Promise<string | null> => {
    if (warnedOf.current === to) return null;
    const [side] = (await readTopicSchemas(to)).sides;
    if (side === undefined) return null;
    warnedOf.current = to;
    return `The ${side}s of ${to} have the schema ${to}-${side}, and the record is sent as it is stored. ` +
      "If it is in that format, press Resend again.";
  };
  return (
    <Action
      title="Resend this record"
      button="Resend"
      asks="if-warned"
      confirm="Resend anyway"
      check={check}
      call={to === "" ? null : {
        command: "queue redrive",
        args: [`${topic}:${partition}`],
        flags: { offset: `${offset}`, to, untracked: true },
      }}
      done={(_, { rows: [row] }) =>
        `Sent to ${(row as { sentTo?: string } | undefined)?.sentTo}.`}
    >
      <Field label="To topic" placeholder={topic} required {...bind("to")} />
    </Action>
  );
}
