// A part of a screen that shows the output of a command, with that command below it.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import {
  type Call,
  commandLine,
} from "../../core/platform/base/command_call.ts";
import { sentence, visible } from "../format.ts";
import type { Called, Output } from "../use_call.ts";
import { useVisit } from "../visit.ts";
import { Badge, type Parent } from "./basics.tsx";

interface CardProps extends Parent {
  readonly title: string;
  readonly of: Called<unknown>;
  /** Additional calls whose output it shows. */
  readonly also?: readonly (Call | null)[];
  /** The `-o` with which the command prints all that is shown here. */
  readonly output?: string;
  /** Beside the title. */
  readonly tools?: ComponentChildren;
  /** The form that builds the call; shown before any response. */
  readonly form?: ComponentChildren;
}

export function Card(
  { title, of, also = [], output, tools, form, children }: CardProps,
) {
  const isRunning = of.call !== null && of.exitCode === null;
  return (
    <section class="card" aria-label={title} aria-busy={isRunning}>
      <header>
        <h2>{title}</h2>
        {tools}
      </header>
      {form}
      <Notes of={of} />
      {(of.rows.length > 0 || of.exitCode === 0) && children}
      {isRunning && of.rows.length === 0 && <p class="empty">Waiting…</p>}
      {[of.call, ...also].map((call, index) =>
        call && <CommandLine key={index} call={call} output={output} />
      )}
      {of.undo?.map((call, index) => (
        <CommandLine key={index} call={call} label="To undo" />
      ))}
    </section>
  );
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
  ["give --live", "make them join again"],
  [": add --execute to apply", " yet."],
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
      {notes.slice(-NOTES_MAX).map((note, index) => (
        <p key={index}>{visible(forPage(note))}</p>
      ))}
    </div>
  );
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
