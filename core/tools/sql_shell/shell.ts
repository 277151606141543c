// The interactive shell: each statement runs once its ; is typed. SELECT reads the
// existing data and ends; with EMIT CHANGES it continues until Ctrl-C.

import { VERSION } from "../../platform/base/version.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode, exitCodeOf } from "../cli/exit_code.ts";
import { UsageError } from "../cli/usage_error.ts";
import { openPrompt } from "../../platform/host/node/prompt.ts";
import type { Prompt } from "../../platform/host/prompt.ts";
import { aggregateFunctions } from "../../processing/sql/functions/aggregates/all.ts";
import { scalarFunctions } from "../../processing/sql/functions/all.ts";
import { splitStatements } from "../../processing/sql/text/split_statements.ts";
import { ShellHistory } from "./history.ts";
import { SQL_OUTPUTS } from "./printer.ts";
import type { SqlScreen } from "./screen.ts";
import type { ScriptSession } from "./session.ts";

const HELP = `Statements end with ; such as SELECT * FROM orders;
  SHOW TOPICS; SHOW STREAMS; DESCRIBE orders; SHOW FUNCTIONS;
  history, clear, version, output [FORMAT], server [URL]
  set cli column-width N, set cli wrap on|off
  Ctrl-C ends a query, exit or Ctrl-D the shell, Tab completes names`;

const KEYWORDS =
  "SELECT FROM WHERE GROUP BY ORDER LIMIT CREATE STREAM TABLE INSERT INTO VALUES SHOW DESCRIBE WINDOW TUMBLING HOPPING SESSION EMIT CHANGES JOIN WITHIN PARTITION STREAMS TABLES TOPICS QUERIES FUNCTIONS EXPLAIN EXTENDED PRINT BEGINNING TERMINATE HAVING"
    .split(" ");

/** Whether the last statement of a text has its semicolon. */
export function isComplete(text: string): boolean {
  const last = [...splitStatements(text)].at(-1);
  return last === undefined || last.at + last.text.length < text.length;
}

interface Shell {
  readonly session: ScriptSession;
  readonly screen: SqlScreen;
  readonly history: ShellHistory;
}

/** The shell's own commands; the group of a pattern is the argument. */
const COMMANDS:
  readonly (readonly [RegExp, (shell: Shell, word: string) => unknown])[] = [
    [/^help$/i, ({ screen }) => screen.lines(HELP.split("\n"))],
    [/^clear$/i, ({ screen }) => screen.clear()],
    [/^version$/i, ({ screen }) => screen.lines([`kq ${VERSION}`])],
    [
      /^history$/i,
      ({ screen, history }) =>
        screen.lines(
          history.lines.map((line, index) => `${index + 1}: ${line}`),
        ),
    ],
    [/^output$/i, ({ screen }) => screen.lines([screen.output])],
    [/^output +(\S+)$/i, ({ screen }, word) => {
      const found = SQL_OUTPUTS.find((name) =>
        name.toLowerCase() === word.toLowerCase()
      );
      if (found === undefined) {
        throw new UsageError(`output takes one of ${SQL_OUTPUTS.join(", ")}`);
      }
      screen.output = found;
    }],
    [/^server *(\S*)$/i, async ({ screen, session }, url) => {
      if (url !== "") await session.moveTo(url);
      await screen.lines([await session.backend.place()]);
    }],
    [
      /^set +cli +column-width +(\d{1,4})$/i,
      ({ screen }, word) => screen.columnWidth = Number(word),
    ],
    [
      /^set +cli +wrap +(on|off)$/i,
      ({ screen }, word) => screen.wraps = /on/i.test(word),
    ],
    [/^set +cli\b/i, () => {
      throw new UsageError("set cli takes column-width N, or wrap on|off");
    }],
  ];

export async function runShell(
  context: CommandContext,
  session: ScriptSession,
): Promise<void> {
  const shell = {
    session,
    screen: session.options.screen,
    history: new ShellHistory(context),
  };
  const fixed = [
    ...KEYWORDS,
    ...scalarFunctions.keys(),
    ...aggregateFunctions.keys(),
  ];
  let names: string[] = [];
  const prompt = openPrompt({
    words: () => [...fixed, ...names],
    history: shell.history.lines,
  });
  context.interrupted.addEventListener("abort", () => prompt.close());
  context.note("SQL over topics; help says more, exit ends it");
  try {
    while (!context.interrupted.aborted) {
      session.backend.names().then((found) => names = found, () => {
        // The next statement reports the error.
      });
      prompt.onInterrupt = () => {};
      const run = await nextEntry(prompt, shell);
      if (run === null) return;
      prompt.onInterrupt = () => session.interrupt();
      try {
        await run();
      } catch (error) {
        if (
          exitCodeOf(error) !== ExitCode.INTERRUPTED &&
          !context.interrupted.aborted
        ) {
          context.fail((error as Error).message);
        }
      }
      await context.out.flush();
    }
  } finally {
    prompt.close();
    session.interrupt();
  }
}

/** Reads a command, or lines up to a semicolon. @returns A function that runs it; `null` at the end. */
async function nextEntry(
  prompt: Prompt,
  shell: Shell,
): Promise<(() => unknown) | null> {
  let text = "";
  while (text.trim() === "" || !isComplete(text)) {
    const isFirst = text.trim() === "";
    const line = await prompt.ask(isFirst ? "sql> " : "  -> ");
    if (line === null) return null;
    if (line === "\x03") return () => {};
    const words = isFirst ? line.trim().replace(/;$/, "") : "";
    if (/^(exit|quit)$/i.test(words)) return null;
    shell.history.add(line);
    for (const [pattern, run] of COMMANDS) {
      const found = pattern.exec(words);
      if (found !== null) return () => run(shell, found[1]);
    }
    text = `${isFirst ? "" : text}${line}\n`;
  }
  return () => shell.session.run(text);
}
