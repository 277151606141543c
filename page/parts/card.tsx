// A part of a screen that shows the output of a command, with that command below it.

import type { ComponentChildren } from "preact";
import { recentMoment } from "../format.ts";
import type { Called, Output } from "../use_call.ts";
import { type Parent, Warning } from "./basics.tsx";
import { CommandLine } from "./command_line.tsx";
import { type Controls, forPage, lackingFlags, Notes } from "./notes.tsx";

interface CardProps extends Parent {
  readonly title: string;
  readonly of: Called<unknown>;
  /** Additional calls whose output it shows. It reports those that have failed. */
  readonly also?: readonly Called<unknown>[];
  /** Whether it offers to repeat a call that runs only once. The call must change nothing. */
  readonly canRefresh?: boolean;
  /** The fields of `form` that messages may name by their flags. */
  readonly controls?: Controls;
  /** For a change: shown in place of the notes. */
  readonly outcome?: ComponentChildren;
  /** The `-o` with which the command prints all that is shown here. */
  readonly output?: string;
  /** Beside the title. */
  readonly tools?: ComponentChildren;
  /** The form that builds the call; shown before any response. */
  readonly form?: ComponentChildren;
}

export function Card(
  {
    title,
    of,
    also = [],
    canRefresh,
    controls,
    outcome,
    output,
    tools,
    form,
    children,
  }: CardProps,
) {
  const isRunning = of.call !== null && of.exitCode === null;
  const hasContent = of.rows.length > 0 || of.exitCode === 0;
  const repeats = of.mode === "again" || of.mode === "minutely";
  const asOf = hasContent && of.asOfMs !== undefined && recentMoment(of.asOfMs);
  return (
    <section
      class={of.isStale ? "card stale" : "card"}
      aria-label={title}
      aria-busy={isRunning}
    >
      <header>
        <h2>{title}</h2>
        {(repeats || canRefresh) && asOf && <time>as of {asOf}</time>}
        {canRefresh && of.exitCode !== null && (
          <button type="button" onClick={of.again}>Refresh</button>
        )}
        {tools}
      </header>
      {form}
      {of.isStale && (
        <Warning>
          {asOf
            ? `Not updated since ${asOf}: still waiting for the cluster.`
            : "No response from the cluster yet."}
        </Warning>
      )}
      {outcome ?? <Notes of={of} controls={controls} />}
      {hasContent &&
        also.map((each, index) => <Failure key={index} of={each} />)}
      {hasContent && children}
      {isRunning && of.rows.length === 0 && <p class="empty">Waiting…</p>}
      {[of, ...also].map(({ call }, index) =>
        call && <CommandLine key={index} call={call} output={output} />
      )}
      {lackingFlags(of, of.call?.flags, controls).map((flags, index) => (
        <CommandLine
          key={index}
          call={{ ...of.call!, flags: { ...of.call!.flags, ...flags } }}
          label={`With --${Object.keys(flags)[0]}`}
        />
      ))}
      {of.undo?.map((call, index) => (
        <CommandLine key={index} call={call} label="To undo" />
      ))}
    </section>
  );
}

/** Reports an additional call that has failed without output. */
function Failure({ of }: { of: Called<unknown> }) {
  const reason = failureOf(of);
  return reason === null ? null : (
    <Warning>
      The data of kq {of.call!.command} is missing here: {reason}
    </Warning>
  );
}

/** Why a call has no output; `null` if it has some, has succeeded or is running. */
export function failureOf(
  { exitCode, rows, notes }: Output<unknown>,
): string | null {
  return exitCode && rows.length === 0
    ? forPage(notes.at(-1) ?? `exit code ${exitCode}`)
    : null;
}

export { Notes };
