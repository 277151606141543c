// Runs the calls that reverse a change. Unless the state is the one that the change has left, and
// the undo does no harm, it shows a preview first.

import { useEffect, useState } from "preact/hooks";
import type { Call } from "../../core/platform/base/command_call.ts";
import { useChange } from "../use_change.ts";
import { Button, Check } from "./form.tsx";
import { Outcome, type OutcomeProps } from "./outcome.tsx";

export const LIVE_LABEL = "Make its members join again";

interface UndoProps extends Pick<OutcomeProps, "show"> {
  readonly steps: readonly Call[];
  readonly button: string;
  readonly onChanged?: () => void;
}

export function Undo({ steps, button, show, onChanged }: UndoProps) {
  const [index, setIndex] = useState(0);
  const [live, setLive] = useState<string | null>(null);
  const change = useChange({
    onApplied: ({ exitCode }) => {
      if (exitCode === 0) setIndex(index + 1);
      onChanged?.();
    },
  });
  const step = steps.at(index);
  const movesOffsets = step?.command === "offset import";
  const start = (): void =>
    step && change.start(
      live && movesOffsets
        ? { ...step, flags: { ...step.flags, live: true } }
        : step,
      step.flags?.expect ? "never" : "always",
    );
  useEffect(() => void (index > 0 && start()), [index]);
  useEffect(() => {
    if (change.result.namedFlags?.live) setLive(live ?? "");
  }, [change.result.namedFlags]);
  if (step === undefined) return <p class="empty">The change is undone.</p>;
  const isAsking = change.result.preview && change.result.exitCode === 0;
  return (
    <div role="group" aria-label="Undo">
      <Outcome
        change={change}
        controls={{ live: LIVE_LABEL }}
        show={change.isPreview && (movesOffsets || steps.length === 1)
          ? show
          : undefined}
        confirm="Undo anyway"
        insist={change.wanted?.flags?.live
          ? "Undo, wherever the group is"
          : undefined}
      />
      {!isAsking && (
        <p class="empty undo">
          {live !== null && (
            <Check label={LIVE_LABEL} value={live} set={setLive} />
          )}
          <Button disabled={change.isRunning} onPress={start}>{button}</Button>
        </p>
      )}
    </div>
  );
}
