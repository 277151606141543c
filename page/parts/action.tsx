// A form that changes something, and shows the command that it ran.

import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Call } from "../../core/platform/base/command_call.ts";
import type { Output } from "../use_call.ts";
import { type Asks, useChange } from "../use_change.ts";
import { useVisit } from "../visit.ts";
import { type Parent, Warning } from "./basics.tsx";
import { Card } from "./card.tsx";
import { CommandLine } from "./command_line.tsx";
import { Button, Form } from "./form.tsx";
import { Outcome, type OutcomeProps } from "./outcome.tsx";
import { Undo } from "./undo.tsx";

export interface Changes {
  readonly onChanged?: () => void;
}

interface ChangeCardProps extends OutcomeProps, Parent, Changes {
  readonly title: string;
  readonly form?: ComponentChildren;
  /** Whether the console may run the undo. Otherwise it only shows the commands. */
  readonly canUndo?: boolean;
  /** Shows the rows of the undo's preview, if `show` does not fit them. */
  readonly showUndo?: OutcomeProps["show"];
}

/** @param props.children Follow the outcome. */
export function ChangeCard(
  { title, form, canUndo, showUndo, onChanged, children, ...outcome }:
    ChangeCardProps,
) {
  const { change, controls, show } = outcome;
  // Each change gets an undo of its own, even if the calls are the same.
  const undoKey = useMemo(Math.random, [change.undo]);
  return (
    <Card
      title={title}
      of={change.result}
      form={form}
      controls={controls}
      outcome={
        <>
          <Outcome {...outcome} />
          {children}
          {change.undo && change.isUndoEarlier && (
            <>
              <CommandLine label="Earlier change" call={change.undo.of} />
              {change.undo.steps.map((call, index) => (
                <CommandLine
                  key={index}
                  label="To undo the earlier change"
                  call={call}
                />
              ))}
            </>
          )}
          {canUndo && change.undo && (
            <Undo
              key={undoKey}
              steps={change.undo.steps}
              button={change.isUndoEarlier ? "Undo the earlier change" : "Undo"}
              show={showUndo ?? show}
              onChanged={onChanged}
            />
          )}
        </>
      }
    />
  );
}

interface ActionProps extends Omit<ChangeCardProps, "change" | "form"> {
  readonly button: string;
  /** `null` while the form is incomplete. */
  readonly call: Call | null;
  /** By default, `always` if there is a `confirm`, and otherwise `never`. */
  readonly asks?: Asks;
  /** Whether a read-only console offers the preview. */
  readonly previewsReadOnly?: boolean;
  /** Runs at each submit. @returns Why the change does not start; `null` if it does. */
  readonly check?: () => Promise<string | null>;
  /** The text after success, from the first argument and the output. */
  readonly done: (name: string, output: Output<unknown>) => string;
  /** Called after success, even if the form is gone. */
  readonly onDone?: (output: Output<unknown>) => void;
}

export function Action(
  {
    button,
    call,
    asks: given,
    previewsReadOnly,
    check,
    done,
    onDone,
    children,
    ...card
  }: ActionProps,
) {
  const asks = given ?? (card.confirm ? "always" : "never");
  const change = useChange({
    onApplied: (output) => {
      if (output.exitCode === 0) onDone?.(output);
      card.onChanged?.();
    },
  });
  const [obstacle, setObstacle] = useState<string | null>(null);
  const isChecking = useRef(false);
  const isCurrent = JSON.stringify(change.wanted) === JSON.stringify(call);
  // A preview does not confirm a form that was edited after it.
  const isVoid = change.isPreview && !change.isRunning && !isCurrent;
  useEffect(() => void (isVoid && change.clear()), [isVoid]);
  if (!useVisit().mayWrite && !previewsReadOnly) return null;
  const submit = async (): Promise<void> => {
    if (call === null || isChecking.current) return;
    isChecking.current = true;
    setObstacle(null);
    const found = await check?.() ?? null;
    isChecking.current = false;
    setObstacle(found);
    if (found === null) change.start(call, asks);
    else change.clear();
  };
  // The button that has just made a change does not make it again.
  const isSpent = change.isDone && isCurrent && asks !== "always";
  const form = (
    <Form onSubmit={submit}>
      {children}
      <Button
        tone={/^(Delete|Remove|Produce without)/.test(button) ? "danger" : ""}
        disabled={call === null || change.isRunning || isSpent}
      >
        {button}
      </Button>
    </Form>
  );
  return (
    <ChangeCard
      {...card}
      change={change}
      form={form}
      confirm={isVoid ? () => null : card.confirm}
    >
      {obstacle && <Warning>{obstacle}</Warning>}
      {change.isDone && (
        <p class="empty">
          {done(change.wanted?.args?.[0] ?? "", change.result)}{" "}
          {isSpent && <Button onPress={submit}>Repeat</Button>}
        </p>
      )}
    </ChangeCard>
  );
}
