// Runs a change, once. With a preview, the confirmation carries the state that the user saw; if
// that state has changed, nothing happens, and the new preview appears.

import { useRef, useState } from "preact/hooks";
import type { Call } from "../core/platform/base/command_call.ts";
import type { Preview } from "../core/platform/base/preview.ts";
import { type Called, NOTHING, type Output, runToEnd } from "./use_call.ts";

/** When the user sees a preview, and confirms it. */
export type Asks = "always" | "if-warned" | "never";

interface ChangeState {
  /** The change that the user has asked for. */
  readonly wanted: Call | null;
  /** What is running or has run: that change, or its dry run. */
  readonly call: Call | null;
  readonly output: Output<unknown>;
  /** True if this preview replaces one that was out of date. */
  readonly isRenewed: boolean;
}

interface LastUndo {
  readonly steps: readonly Call[];
  /** The change that the steps reverse. */
  readonly of: Call;
}

export interface Change {
  readonly wanted: Call | null;
  readonly result: Called<unknown>;
  readonly isPreview: boolean;
  readonly isRunning: boolean;
  readonly isRenewed: boolean;
  readonly isDone: boolean;
  /** The undo of the last change that was applied. It outlasts later previews. */
  readonly undo: LastUndo | undefined;
  /** True if `result` is not that of the change which `undo` reverses. */
  readonly isUndoEarlier: boolean;
  start(call: Call, asks: Asks, isRenewed?: boolean): void;
  /** @param expectsState False to apply the change in any state. */
  confirm(expectsState?: boolean): void;
  /** Removes the result. */
  clear(): void;
}

interface ChangeOptions {
  /** Called when a change has run, even if it has failed or the form is gone. */
  readonly onApplied?: (output: Output<unknown>, call: Call) => void;
  /** Makes the new preview, if that takes more than the same dry run. */
  readonly onOutdated?: () => void;
}

const IDLE: ChangeState = {
  wanted: null,
  call: null,
  output: NOTHING,
  isRenewed: false,
};

export function useChange(options: ChangeOptions = {}): Change {
  const [state, setState] = useState(IDLE);
  const [undo, setUndo] = useState<LastUndo | undefined>(undefined);
  // Unlike the state, these are current before the page is drawn again.
  const isBusy = useRef(false);
  const latest = useRef(options);
  latest.current = options;

  const run = async (wanted: Call, call: Call, isRenewed = false) => {
    const show = (output: Output<unknown>) =>
      setState({ wanted, call, output, isRenewed });
    show(NOTHING);
    return { output: await runToEnd(call, show), show };
  };
  const preview = async (wanted: Call, asks: Asks, isRenewed = false) => {
    const { output, show } = await run(wanted, dryRunOf(wanted), isRenewed);
    const found = output.exitCode === 0 ? output.preview : undefined;
    if (asks === "if-warned" && found && !hasWarnings(found)) {
      await apply(wanted, confirmationOf(wanted, found));
    } else show(output);
  };
  const apply = async (wanted: Call, call: Call): Promise<void> => {
    const { output, show } = await run(wanted, call);
    const { onApplied, onOutdated } = latest.current;
    if (!output.isOutdated) {
      show(output);
      if (output.undo || output.exitCode === 0) {
        setUndo(output.undo && { steps: output.undo, of: wanted });
      }
      onApplied?.(output, call);
    } else if (onOutdated) {
      setState(IDLE);
      onOutdated();
    } else await preview(wanted, "always", true);
  };
  const once = (work: () => Promise<void>): void => {
    if (isBusy.current) return;
    isBusy.current = true;
    void work().finally(() => isBusy.current = false);
  };

  const { wanted, call, output, isRenewed } = state;
  const isPreview = call?.flags?.["dry-run"] === true;
  return {
    wanted,
    result: { ...output, call, mode: "once", again() {}, stop() {} },
    isPreview,
    isRunning: call !== null && output.exitCode === null,
    isRenewed,
    isDone: output.exitCode === 0 && !isPreview,
    undo,
    isUndoEarlier: undo?.steps !== output.undo,
    start: (call, asks, isRenewed) =>
      once(() =>
        asks === "never" ? apply(call, call) : preview(call, asks, isRenewed)
      ),
    confirm: (expectsState = true) => {
      const { flags, ...rest } = confirmationOf(wanted!, output.preview!);
      const expect = expectsState ? flags?.expect : undefined;
      once(() => apply(wanted!, { ...rest, flags: { ...flags, expect } }));
    },
    clear: () => {
      if (!isBusy.current) setState(IDLE);
    },
  };
}

function dryRunOf(call: Call): Call {
  const { yes: _yes, execute: _execute, expect: _expect, ...flags } =
    call.flags ?? {};
  return { ...call, flags: { ...flags, "dry-run": true } };
}

/** The call that does what was previewed, or nothing. */
export function confirmationOf(call: Call, { expect, needs }: Preview): Call {
  const accepted = Object.fromEntries(needs.map((flag) => [flag, true]));
  return { ...call, flags: { ...call.flags, ...accepted, expect } };
}

function hasWarnings({ warnings, harms }: Preview): boolean {
  return warnings.length + harms.length > 0;
}
