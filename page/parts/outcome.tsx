// The state of a change below its form: a preview with its cost first and its button, or the result.

import type { ComponentChildren } from "preact";
import type {
  Inexactness,
  Preview,
  PreviewCount,
} from "../../core/platform/base/preview.ts";
import { count, sentence } from "../format.ts";
import { type Change, confirmationOf } from "../use_change.ts";
import { useVisit } from "../visit.ts";
import { Tiles, Warning } from "./basics.tsx";
import { CommandLine } from "./command_line.tsx";
import { Button } from "./form.tsx";
import { type Controls, forPage, Notes } from "./notes.tsx";

export interface OutcomeProps {
  readonly change: Change;
  readonly controls?: Controls;
  /** Shows the rows of the preview, and of the result. */
  readonly show?: (rows: readonly unknown[]) => ComponentChildren;
  /** The button that confirms a preview, or a function that returns `null` if there is nothing to do. */
  readonly confirm?:
    | string
    | ((rows: readonly unknown[], isComplete: boolean) => string | null);
  /** The label of a second button, which appears if a preview was out of date, and ignores the state. */
  readonly insist?: string;
}

const COUNT_NAMES: Readonly<Record<PreviewCount, string>> = {
  deletedRecords: "Records to delete",
  deferredRecords: "Records to delete later",
  unreadRecords: "Of those, unread",
  skippedOffsets: "Offsets to skip",
  repeatedOffsets: "Offsets to read again",
  sentRecords: "Records to send",
  unsentRecords: "Cannot be sent",
};

const QUALIFIERS: Readonly<Record<Inexactness, string>> = {
  estimate: "about ",
  upperBound: "at most ",
  offsets: "",
};

/** The notes that `Preview` holds. */
const IN_PREVIEW = /^(dry run:|warning: |note: this change needs )/;

export function Outcome(
  { change, controls, show, confirm = "Apply", insist }: OutcomeProps,
) {
  const { result, isPreview, isRenewed } = change;
  const { preview, rows, exitCode } = result;
  const notes = (
    <Notes
      of={{
        exitCode,
        notes: result.notes.filter((note) =>
          !preview || !IN_PREVIEW.test(note)
        ),
      }}
      controls={controls}
      isChange
    />
  );
  const button = typeof confirm !== "string"
    ? confirm(rows, exitCode === 0)
    : exitCode === 0 && confirm;
  const isBelow = preview !== undefined && exitCode === 0;
  return (
    <>
      {isRenewed && <Outdated />}
      {preview && <Cost of={preview} controls={controls} />}
      {!isBelow && notes}
      {result.isLost && !isPreview && (
        <Warning>
          The change may have been applied. Check that before you repeat it.
        </Warning>
      )}
      {(exitCode === 0 || rows.length > 0) && show?.(rows)}
      {preview && button && (
        <Confirmation
          change={change}
          button={button}
          insist={isRenewed ? insist : undefined}
        />
      )}
      {isBelow && notes}
    </>
  );
}

export function Outdated() {
  return (
    <Warning>
      Nothing was changed, because the state is no longer the one that you saw.
      This is the current state.
    </Warning>
  );
}

/** A figure without a qualifier is exact, in the unit that its title names. */
function tilesOf({ counts, inexact }: Preview): [string, string][] {
  return Object.entries(counts).map(([key, total]) => {
    const name = key as PreviewCount;
    const deferred = name === "deletedRecords" && counts.deferredRecords || 0;
    const title = COUNT_NAMES[name] + (deferred > 0 ? " now" : "");
    const inexactness = inexact[name];
    return [
      inexactness === "offsets" ? title.replace("Records", "Offsets") : title,
      total === null
        ? "unknown"
        : (inexactness ? QUALIFIERS[inexactness] : "") +
          count(total - deferred),
    ];
  });
}

function Cost({ of, controls }: { of: Preview; controls?: Controls }) {
  const counts = tilesOf(of);
  const warnings = [
    ...of.warnings.map((text) => forPage(text, controls)),
    ...of.harms.map((harm) => `This change may ${harm}.`),
  ];
  return (
    <>
      {counts.length > 0 && <Tiles of={Object.fromEntries(counts)} />}
      {of.effects.map((text) => (
        <p key={text} class="diagnosis">
          <strong>{sentence(forPage(text, controls))}.</strong>
        </p>
      ))}
      {warnings.map((text) => <Warning key={text}>{text}</Warning>)}
    </>
  );
}

function Confirmation(
  { change, button, insist }: {
    change: Change;
    button: string;
    insist?: string;
  },
) {
  const { mayWrite, brokerId } = useVisit();
  if (!mayWrite) {
    return (
      <>
        <p class="empty">
          This console only reads. Run the command below, or {brokerId === null
            ? "start kq console with --write"
            : "set http.console=write"}.
        </p>
        <CommandLine
          label="To apply"
          call={confirmationOf(change.wanted!, change.result.preview!)}
        />
      </>
    );
  }
  return (
    <p class="empty">
      <Button tone="danger" onPress={() => change.confirm()}>{button}</Button>
      {" "}
      {insist && <Button onPress={() => change.confirm(false)}>{insist}
      </Button>}
    </p>
  );
}
