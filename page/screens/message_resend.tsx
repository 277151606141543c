// Sends one record again, with `kq queue redrive`. That reads it from the broker, so it does not matter how the page shows it.

import { Action } from "../parts/action.tsx";
import { Field, useFields } from "../parts/form.tsx";

interface ResendProps {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export function Resend({ topic, partition, offset }: ResendProps) {
  const [{ to }, bind] = useFields({ to: "" });
  return (
    <Action
      title="Resend this record"
      button="Resend"
      call={to === "" ? null : {
        command: "queue redrive",
        args: [`${topic}:${partition}`],
        flags: { offset: `${offset}`, to, untracked: true },
      }}
      done={(_, [row]) =>
        `Sent to ${(row as { sentTo?: string } | undefined)?.sentTo}.`}
    >
      <Field label="To topic" placeholder={topic} required {...bind("to")} />
    </Action>
  );
}
