// A part of a screen that shows the output of a command, with that command below it.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import {
  type Call,
  commandLine,
} from "../../core/platform/base/command_call.ts";
import { counted, recentMoment, sentence, visible } from "../format.ts";
import type { Called, Output } from "../use_call.ts";
import { useVisit } from "../visit.ts";
import { Badge, type Parent, Warning } from "./basics.tsx";

/** For a change whose response was lost. */
export const MAY_BE_APPLIED =
  "The change may have been applied. Check that before you repeat it.";

interface CardProps extends Parent {
  readonly title: string;
  readonly of: Called<unknown>;
  /** Additional calls whose output it shows. It reports those that have failed. */
  readonly also?: readonly Called<unknown>[];
  /** Whether it offers to repeat a call that runs only once. The call must change nothing. */
  readonly canRefresh?: boolean;
  /** Whether the call changes something. */
  readonly writes?: boolean;
  /** The `-o` with which the command prints all that is shown here. */
  readonly output?: string;
  /** Beside the title. */
  readonly tools?: ComponentChildren;
  /** The form that builds the call; shown before any response. */
  readonly form?: ComponentChildren;
}

export function Card(
  { title, of, also = [], canRefresh, writes, output, tools, form, children }:
    CardProps,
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
      <Notes of={of} />
      {writes && of.isLost && <Warning>{MAY_BE_APPLIED}</Warning>}
      {hasContent &&
        also.map((each, index) => <Failure key={index} of={each} />)}
      {hasContent && children}
      {isRunning && of.rows.length === 0 && <p class="empty">Waiting…</p>}
      {[of, ...also].map(({ call }, index) =>
        call && <CommandLine key={index} call={call} output={output} />
      )}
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
    ? visible(forPage(notes.at(-1) ?? `exit code ${exitCode}`))
    : null;
}

/** Expected failures, with friendlier messages. */
const EXPECTED = [
  [
    /SECURITY_DISABLED|no authorizer|security is not enabled/i,
    "Authorization is off: all operations are allowed. Set " +
    "authorizer.class.name to turn it on.",
  ],
  [
    /CLUSTER_AUTHORIZATION_FAILED|no permission.*cluster/i,
    "You are not authorized to see this.",
  ],
  [/this cluster keeps no events/, "This cluster keeps no events."],
] as const;

/** Rewrites flag names in command messages to the names of the page's fields. */
const FIELD_WORDS = [
  ["--where:", "Condition:"],
  ["at --max-messages", "at “Find at most”"],
  ["at --max-scanned", "at “Look through”"],
  ["use --live", "make them join again"],
  [": add --execute to apply", " yet."],
  ["note: this change needs --yes: it may", "This change may"],
  ["note: this change needs --force: it may", "This change may"],
];

const NOTES_MAX = 5;

export function Notes({ of: { notes, exitCode } }: { of: Output<unknown> }) {
  const expected = EXPECTED.find(([pattern]) =>
    notes.some((note) => !note.startsWith("warning") && pattern.test(note))
  );
  if (expected) return <p class="empty">{expected[1]}</p>;
  if (notes.length === 0) return null;
  return (
    <div
      class={exitCode ? "notes bad" : "notes"}
      role={exitCode ? "alert" : "status"}
    >
      {notes.length > NOTES_MAX && (
        <details>
          <summary>
            {counted(notes.length - NOTES_MAX, "earlier message")}
          </summary>
          {paragraphs(notes.slice(0, -NOTES_MAX))}
        </details>
      )}
      {paragraphs(notes.slice(-NOTES_MAX))}
    </div>
  );
}

function paragraphs(notes: readonly string[]) {
  return notes.map((note, index) => <p key={index}>{visible(forPage(note))}
  </p>);
}

/** An error may begin with a name, which keeps its case. */
function forPage(note: string): string {
  const bare = note.replaceAll(/^kq [a-z ]+: | \(kq [a-z ]+ --help\)$/g, "");
  const text = FIELD_WORDS.reduce(
    (text, [flag, field]) => text.replace(flag, field),
    bare,
  );
  return /^(found|nothing|waiting) /.test(note) ? sentence(text) : text;
}

function CommandLine(
  { call, output, label }: { call: Call; label?: string; output?: string },
) {
  const line = commandLine({
    ...call,
    flags: { ...call.flags, o: output, ...useVisit().flags },
  });
  const [copied, setCopied] = useState("");
  const copy = () =>
    navigator.clipboard.writeText(line).then(
      () => setCopied(line),
      () => setCopied(""),
    );
  return (
    <footer class="command">
      {label && <Badge>{label}</Badge>}
      <code data-testid="command">{line}</code>
      <button type="button" onClick={copy} onBlur={() => setCopied("")}>
        {copied === line ? "Copied" : "Copy"}
      </button>
    </footer>
  );
}
