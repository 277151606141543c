// A form that changes something, and shows the command that it ran.

import { useEffect, useState } from "preact/hooks";
import type { Call } from "../../core/broker/features/console/call.ts";
import { useCall } from "../use_call.ts";
import { useVisit } from "../visit.ts";
import type { Parent } from "./basics.tsx";
import { Card } from "./card.tsx";
import { Form } from "./form.tsx";

export interface Changes {
  readonly onChanged?: () => void;
}

interface ActionProps extends Parent, Changes {
  readonly title: string;
  readonly button: string;
  /** `null` while the form is incomplete. */
  readonly call: Call | null;
  /** The text after success, from the first argument and the rows that were printed. */
  readonly done: (name: string, rows: readonly unknown[]) => string;
}

/** Runs a call once each time it is submitted. */
export function useAction(onChanged?: () => void) {
  const [call, setCall] = useState<Call | null>(null);
  const result = useCall(call, "once");
  useEffect(() => {
    if (result.exitCode === 0) onChanged?.();
  }, [result.exitCode]);
  const submit = (next: Call | null) => {
    setCall(next);
    result.again();
  };
  return {
    result,
    submit,
    isRunning: call !== null && result.exitCode === null,
  };
}

export function Action(
  { title, button, call, done, onChanged, children }: ActionProps,
) {
  const { result, submit, isRunning } = useAction(onChanged);
  if (!useVisit().mayWrite) return null;
  const form = (
    <Form onSubmit={() => submit(call)}>
      {children}
      <button
        type="submit"
        class={/^(Delete|Remove)/.test(button) ? "danger" : ""}
        disabled={call === null || isRunning}
      >
        {button}
      </button>
    </Form>
  );
  return (
    <Card title={title} of={result} form={form}>
      {result.exitCode === 0 && (
        <p class="empty">{done(result.call?.args?.[0] ?? "", result.rows)}</p>
      )}
    </Card>
  );
}
