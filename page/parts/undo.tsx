// Runs the calls that reverse a change. It asks first if their dry run warns, for example of deleted records.

import { useState } from "preact/hooks";
import type { Call } from "../../core/platform/base/command_call.ts";
import { type Output, runToEnd } from "../use_call.ts";
import { Warning } from "./basics.tsx";
import { MAY_BE_APPLIED, Notes } from "./card.tsx";

type Phase = "ready" | "running" | "warned" | "lost" | "done";

function isSetting({ command }: Call): boolean {
  return command.startsWith("config ");
}

export function UndoButton(
  { steps, onChanged }: { onChanged?: () => void; steps: readonly Call[] },
) {
  const [phase, setPhase] = useState<Phase>("ready");
  const [output, setOutput] = useState<Output<unknown> | null>(null);
  const stopAt = (next: Phase, shown: Output<unknown> | null): void => {
    setPhase(next);
    setOutput(shown);
  };
  const undo = async (): Promise<void> => {
    stopAt("running", null);
    const unchecked = phase === "warned" ? [] : steps.filter(isSetting);
    for (const step of unchecked) {
      const preview = await runToEnd({
        ...step,
        flags: { ...step.flags, "dry-run": true },
      });
      if (preview.exitCode !== 0) return stopAt("ready", preview);
      if (preview.notes.some((note) => note.startsWith("warning"))) {
        return stopAt("warned", preview);
      }
    }
    for (const step of steps) {
      const result = await runToEnd(
        phase === "warned" && isSetting(step)
          ? { ...step, flags: { ...step.flags, yes: true } }
          : step,
      );
      if (result.exitCode !== 0) {
        return stopAt(result.isLost ? "lost" : "ready", result);
      }
    }
    stopAt("done", null);
    onChanged?.();
  };
  return (
    <>
      {output && <Notes of={output} />}
      {phase === "lost" && <Warning>{MAY_BE_APPLIED}</Warning>}
      <p class="empty">
        {phase === "done"
          ? "The change is undone."
          : (
            <button type="button" disabled={phase === "running"} onClick={undo}>
              {phase === "warned" ? "Undo anyway" : "Undo"}
            </button>
          )}
      </p>
    </>
  );
}
