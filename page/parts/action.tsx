// A form that changes something, and shows the command that it ran.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Call } from "../../core/platform/base/command_call.ts";
import { acceptanceOf } from "../harm.ts";
import { useCall } from "../use_call.ts";
import { useVisit } from "../visit.ts";
import type { Parent } from "./basics.tsx";
import { Card } from "./card.tsx";
import { Form } from "./form.tsx";
import { UndoButton } from "./undo.tsx";

export interface Changes {
  readonly onChanged?: () => void;
}

interface ActionProps extends Parent, Changes {
  readonly title: string;
  readonly button: string;
  /** `null` while the form is incomplete. */
  readonly call: Call | null;
  /** With this, the form makes a dry run, and a second button applies it. */
  readonly confirm?: {
    readonly button: string;
    /** Shows what the dry run's rows mean. */
    readonly show?: (rows: readonly unknown[]) => ComponentChildren;
    /** The call for the dry run's rows, if it is not `call`. */
    readonly callOf?: (rows: readonly unknown[]) => Call;
  };
  /** Whether the console may run the undo. Otherwise it only shows the commands. */
  readonly canUndo?: boolean;
  /** The text after success, from the first argument and the rows that were printed. */
  readonly done: (name: string, rows: readonly unknown[]) => string;
}

/** Runs a call once each time it is submitted. */
export function useAction(onChanged?: () => void) {
  const [call, setCall] = useState<Call | null>(null);
  const result = useCall(call, "once");
  useEffect(() => {
    if (result.exitCode === 0 && !call?.flags?.["dry-run"]) onChanged?.();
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
  { title, button, call, confirm, canUndo, done, onChanged, children }:
    ActionProps,
) {
  const { result, submit, isRunning } = useAction(onChanged);
  if (!useVisit().mayWrite) return null;
  const first = call && confirm
    ? { ...call, flags: { ...call.flags, "dry-run": true } }
    : call;
  const isPreview = result.call?.flags?.["dry-run"] === true;
  // A preview does not confirm a form that was edited after it.
  const isCurrent = JSON.stringify(result.call) === JSON.stringify(first);
  const apply = (next: Call) =>
    submit({
      ...next,
      flags: { ...next.flags, ...acceptanceOf(result.notes) },
    });
  const form = (
    <Form onSubmit={() => submit(first)}>
      {children}
      <button
        type="submit"
        class={/^(Delete|Remove|Produce without)/.test(button) ? "danger" : ""}
        disabled={call === null || isRunning}
      >
        {button}
      </button>
    </Form>
  );
  return (
    <Card title={title} of={result} writes={!isPreview} form={form}>
      {result.exitCode === 0 && isCurrent && confirm?.show?.(result.rows)}
      {result.exitCode === 0 && confirm && isCurrent && (
        <p class="empty">
          <button
            type="button"
            class="danger"
            onClick={() => apply(confirm.callOf?.(result.rows) ?? call!)}
          >
            {confirm.button}
          </button>
        </p>
      )}
      {result.exitCode === 0 && !isPreview && (
        <p class="empty">{done(result.call?.args?.[0] ?? "", result.rows)}</p>
      )}
      {canUndo && result.undo && (
        <UndoButton steps={result.undo} onChanged={onChanged} />
      )}
    </Card>
  );
}
