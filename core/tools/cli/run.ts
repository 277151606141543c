// Runs a command line and returns its exit code.

import { ShutdownLimit } from "./shutdown_limit.ts";
import { stackOf } from "../../platform/logging/logger.ts";
import { race } from "../../platform/base/race.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { Host, Process } from "../../platform/host/host.ts";
import type {
  AnyCommand,
  CommandContext,
  CommandEntry,
  CommandTable,
} from "./command.ts";
import { readReply } from "./confirmation.ts";
import { ExitCode, exitCodeOf, TERMINATED_EXIT_CODE } from "./exit_code.ts";
import { FormulaGuard } from "../../platform/base/csv.ts";
import { Output } from "./output.ts";
import { ExitError, UsageError } from "./usage_error.ts";
import {
  allFlags,
  connectionFlags,
  type FlagRow,
  type FlagRows,
} from "./args/flags.ts";
import {
  parseArgs,
  type ParsedArgs,
  UnknownFlagError,
} from "./args/parse_args.ts";
import type { TypedLine } from "./args/spellings/translate.ts";
import { DRY_RUN } from "./dry_run.ts";
import { UnknownOutcomes } from "./unknown_outcomes.ts";
import { startHint } from "./start_hint.ts";
import { eraseStatusLine } from "./status_line.ts";
import { controlsOf } from "./formats/terminal_escapes.ts";
import { escapeMatches } from "../../platform/base/escapes.ts";
import { notCheckedLine } from "./check_result.ts";
import type { PreviewRecorder } from "./preview.ts";

export interface World {
  readonly host: Host;
  readonly process: Process;
  readonly table: CommandTable;
  readonly onUndo?: CommandContext["onUndo"];
  /** Receives the recorder of a command that has `previewFlags`, before it runs. */
  readonly onPreview?: (recorder: PreviewRecorder) => void;
  readonly scriptPath?: string;
  /** True if the caller reports the error that ends the command. */
  readonly throwsErrors?: boolean;
}

/**
 * Runs a command line.
 *
 * @param words The words after the program's name.
 * @returns The exit code.
 */
export function run(words: readonly string[], world: World): Promise<number> {
  return runLine(words, world, false);
}

async function runLine(
  words: readonly string[],
  world: World,
  isTranslated: boolean,
): Promise<number> {
  const leading = words.slice(0, leadingFlagCount(words));
  const argv = words.slice(leading.length);
  if (argv[0] === "help" && argv.length > 1) {
    return await run([...argv.slice(1), "--help"], world);
  }
  const route = findCommand(argv, world.table);
  if (typeof route === "string") {
    return await runTranslated({ leading, argv }, world) ??
      await showTable(route, argv, world);
  }
  const { default: command } = await route.entry.load();
  const rest = [...leading, ...argv.slice(route.wordCount)];
  const parsed = asksForHelp(rest) ? null : parse(rest, command);
  if (!isTranslated && mayBeForeign(parsed)) {
    const code = await runTranslated(
      { leading, argv, entry: route.entry },
      world,
    );
    if (code !== null) return code;
  }
  if (parsed instanceof UsageError) {
    const error = await withFlagHint(parsed, command);
    if (world.throwsErrors) throw error;
    return report(error, `kq ${route.entry.name}`, argv, world.process);
  }
  const interruption = listenForInterrupts(
    world,
    command,
    rest,
    parsed !== null && command.isEndless?.(parsed.flags) === true,
  );
  const isChanging = "dry-run" in command.flags ||
    route.entry.name.endsWith(".sh");
  const changes = isChanging && !command.isServer
    ? new UnknownOutcomes(route.entry.name)
    : undefined;
  const exit = (code: number): number => {
    for (const line of code === ExitCode.DONE ? [] : changes?.lines() ?? []) {
      printError(world.process, `kq ${route.entry.name}: ${line}`);
    }
    return interruption.exitCode(code);
  };
  try {
    const running = runCommand(route.entry, command, rest, {
      parsed,
      world,
      changes,
      interrupted: interruption.signal,
      abandoned: interruption.cutShort,
      limitShutdown: interruption.limitShutdown,
    });
    // An abandoned command may still fail later; ignore that.
    running.catch(() => {});
    return exit(await race([running, interruption.cutShort]));
  } catch (error) {
    if (world.throwsErrors) throw error;
    changes?.noteLine(String(error));
    return exit(
      report(error, `kq ${route.entry.name}`, argv, world.process),
    );
  } finally {
    interruption.stop();
  }
}

function parse(
  argv: readonly string[],
  command: AnyCommand,
): ParsedArgs<FlagRows> | UsageError {
  try {
    return parseArgs(argv, allFlags(command.flags), command.args);
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  }
}

/** Whether the line is invalid, or has a value of kcat or rpk that the command would reject. */
function mayBeForeign(
  parsed: ParsedArgs<FlagRows> | UsageError | null,
): boolean {
  if (parsed === null || parsed instanceof UsageError) return parsed !== null;
  const { format, header, X }: Record<string, unknown> = parsed.flags;
  const some = (values: unknown, pattern: RegExp): boolean =>
    [values ?? []].flat().some((value) => pattern.test(String(value)));
  return some(format, /%[sSR]|%h(?!\{)/) || some(header, /^[^=]*$/) ||
    some(X, /^brokers=/);
}

/** Runs the line in kq's spelling; returns `null` if it has no spelling of another tool. */
async function runTranslated(
  line: TypedLine,
  world: World,
): Promise<number | null> {
  const { argv, entry } = line;
  if (
    entry === undefined && /^(help|--help|-h|--version|)$/.test(argv[0] ?? "")
  ) {
    return null;
  }
  const { commandNameOf, translate } = await import(
    "./args/spellings/translate.ts"
  );
  let translation;
  try {
    translation = await translate(line, world.table);
  } catch (error) {
    if (world.throwsErrors) throw error;
    return report(error, `kq ${commandNameOf(line)}`, argv, world.process);
  }
  return translation && await runLine(translation.words, world, true);
}

async function withFlagHint(
  error: UsageError,
  command: AnyCommand,
): Promise<UsageError> {
  if (!(error instanceof UnknownFlagError)) return error;
  const { flagHint } = await import("./args/kafka_flags.ts");
  return new UsageError(
    error.message + flagHint(error.flag, allFlags(command.flags), command.args),
  );
}

/** How many words before the noun are connection flags and their values. */
function leadingFlagCount(words: readonly string[]): number {
  const names = Object.entries<FlagRow>(connectionFlags).flatMap((
    [name, { short, also = [] }],
  ) => [
    ...[name, ...also].map((long) => `--${long}`),
    ...short === undefined ? [] : [`-${short}`],
  ]);
  let count = 0;
  while (count < words.length) {
    const name = /^(--[^=]+|-.)/.exec(words[count])?.[0] ?? "";
    if (!names.includes(name)) break;
    count += name === words[count] ? 2 : 1;
  }
  return count;
}

/** The command's entry, or the group whose table to show (`""` for all). */
function findCommand(
  argv: readonly string[],
  table: CommandTable,
): { entry: CommandEntry; wordCount: number } | string {
  const [first = "", second = ""] = argv;
  const two = table.find(({ name }) => name === `${first} ${second}`);
  if (two !== undefined) return { entry: two, wordCount: 2 };
  const one = table.find(({ name }) => name === first);
  if (one !== undefined) return { entry: one, wordCount: 1 };
  const isGroup = table.some(({ name }) => name.startsWith(`${first} `));
  return isGroup && first !== "" ? first : "";
}

async function showTable(
  group: string,
  argv: readonly string[],
  world: World,
): Promise<number> {
  const { process, table } = world;
  const { tableHelp } = await import("./args/help.ts");
  const word = argv[group === "" ? 0 : 1];
  if (word === "--version" && group === "") {
    return await run(["version"], world);
  }
  if (word === undefined || /^(help|--help|-h)$/.test(word)) {
    const { overviewHelp } = await import("./args/overview.ts");
    const out = new Output(process, null, "continue");
    await out.text(
      group !== ""
        ? tableHelp(table, group, out.width)
        : word === "help"
        ? tableHelp(table, null, out.width)
        : overviewHelp(table),
    );
    await out.flush();
    return word === undefined ? ExitCode.USAGE : ExitCode.DONE;
  }
  const { unknownCommandError } = await import("./args/unknown_command.ts");
  printError(process, `kq: ${unknownCommandError(group, argv, table)}`);
  return ExitCode.USAGE;
}

async function runCommand(
  entry: CommandEntry,
  command: AnyCommand,
  argv: readonly string[],
  { parsed, world, changes, interrupted, abandoned, limitShutdown }: {
    /** `null` for `--help`. */
    parsed: ParsedArgs<FlagRows> | null;
    world: World;
    changes: UnknownOutcomes | undefined;
    interrupted: AbortSignal;
    abandoned: Promise<unknown>;
    limitShutdown: () => void;
  },
): Promise<number> {
  const { host, process, table, onUndo } = world;
  const preview = parsed && "preview-file" in command.flags
    ? await previewRecorder(parsed.flags, world)
    : undefined;
  let hasNotedDryRun = false;
  const note = (line: string): void => {
    hasNotedDryRun ||= line.startsWith(DRY_RUN);
    changes?.noteLine(line);
    preview?.noteLine(line);
    printError(process, line);
  };
  const out = new Output(process, {
    clock: host.clock,
    // A user who pages through the output knows why it waits, and would see the note
    // there.
    note: process.stderrIsTerminal ? () => {} : note,
    interrupted,
    // A command that changes something must finish even if its output is not read.
  }, "dry-run" in command.flags ? "continue" : "stop");
  if (parsed === null) {
    const { commandHelp } = await import("./args/help.ts");
    await out.text(commandHelp(entry, command, table, out.width));
    await out.flush();
    return ExitCode.DONE;
  }
  const { flags } = parsed;
  out.controls = controlsOf(entry.name, flags.output);
  out.formulas = new FormulaGuard(note);
  let isIncomplete = false;
  const lacksRequiredChecks = (): boolean =>
    flags["require-checks"] === true && out.notChecked.length > 0;
  const stopIfNotChecked = (): void => {
    if (!lacksRequiredChecks() || flags["dry-run"]) return;
    throw new ExitError(
      ExitCode.FAILED,
      "nothing was changed, because a check could not run (--require-checks)",
    );
  };
  const lastNotes: string[] = [];
  const context: CommandContext = {
    host: {
      ...host,
      // A dry run may send a write that cannot succeed, to validate it.
      changes: flags["dry-run"] ? undefined : changes,
      onUnexpectedError: (line, isEssential) =>
        isEssential && !command.isServer && !command.reportsEachItem
          ? context.incomplete(line)
          : note(`warning: ${line}`),
    },
    process,
    table,
    out,
    interrupted,
    abandoned,
    limitShutdown,
    note,
    noteAtEnd: (line) => void lastNotes.push(line),
    fail: (message) => note(`kq ${entry.name}: ${oneLine(message)}`),
    incomplete: (missing) => {
      isIncomplete = out.isPartial = true;
      context.fail(`the result is incomplete: ${missing}`);
    },
    notChecked: (result, options) => {
      const line = notCheckedLine(result);
      if (out.notChecked.some((each) => notCheckedLine(each) === line)) return;
      out.notChecked.push(result);
      const level = result.isUnsupported ? "note" : "warning";
      if (flags["require-checks"]) context.fail(line);
      else note(`${level}: ${oneLine(line)}`);
      if (options?.precedesChange) stopIfNotChecked();
    },
    stopIfIncomplete: () => {
      stopIfNotChecked();
      if (!isIncomplete || flags["allow-partial"]) return;
      const remedy = "allow-partial" in flags && world.scriptPath === undefined
        ? "; --allow-partial changes the rest"
        : "";
      throw new ExitError(ExitCode.FAILED, `nothing was changed${remedy}`);
    },
    // Kafka's scripts exit with 0 for a restricted user, and scripts depend on that.
    allowsHidden: flags["allow-hidden"] === true ||
      process.env("KQ_ALLOW_HIDDEN") === "1" || entry.name.endsWith(".sh"),
    confirm: (question) => confirm(process, question),
    onUndo,
    preview,
    scriptPath: world.scriptPath,
  };
  try {
    const code = await command.run(context, { ...parsed, argv }) ??
      ExitCode.DONE;
    if (flags["dry-run"] && !hasNotedDryRun && !entry.name.endsWith(".sh")) {
      note(`${DRY_RUN} nothing was changed`);
    }
    if (typeof flags["preview-file"] === "string") {
      const { writePreview } = await import("./preview_file.ts");
      writePreview(context, flags["preview-file"]);
    }
    const hasGaps = isIncomplete && !flags["allow-partial"] ||
      lacksRequiredChecks();
    return code === ExitCode.DONE && hasGaps ? ExitCode.FAILED : code;
  } catch (error) {
    if (entry.name.endsWith(".sh")) {
      throw (await import("./java_exception.ts")).asScriptError(error);
    }
    if (!command.permissions) throw error;
    const { explainClusterDenial } = await import("./cluster_denial.ts");
    throw explainClusterDenial(error, command.permissions);
  } finally {
    await out.finish().finally(() => lastNotes.forEach(note));
  }
}

async function previewRecorder(
  flags: { readonly [name: string]: unknown },
  { onPreview }: World,
): Promise<PreviewRecorder | undefined> {
  if ((flags.expect ?? flags["preview-file"] ?? onPreview) === undefined) {
    return undefined;
  }
  const { PreviewRecorder } = await import("./preview.ts");
  const recorder = new PreviewRecorder(flags.expect as string | undefined);
  onPreview?.(recorder);
  return recorder;
}

function asksForHelp(argv: readonly string[]): boolean {
  const end = argv.indexOf("--");
  const flags = end === -1 ? argv : argv.slice(0, end);
  return flags.includes("--help") || flags.includes("-h");
}

interface Interruption {
  readonly signal: AbortSignal;
  /** Resolves with an exit code when the command should be abandoned. */
  readonly cutShort: Promise<number>;
  readonly limitShutdown: () => void;
  /** After a hangup, or a SIGTERM that has interrupted the job, the shell's code for that signal replaces the command's own. */
  exitCode(own: number): number;
  stop(): void;
}

/** The first Ctrl-C asks a command to finish, if it can; the second ends it at once. */
function listenForInterrupts(
  { process, host: { clock } }: World,
  command: AnyCommand,
  argv: readonly string[],
  isEndless: boolean,
): Interruption {
  const isSupervised = command.supervisedFlag !== undefined &&
    argv.includes(command.supervisedFlag);
  const controller = new AbortController();
  const { promise, resolve } = Promise.withResolvers<number>();
  const limit = new ShutdownLimit(
    clock,
    (line) => printError(process, line),
    () => resolve(ExitCode.FAILED),
  );
  if (command.isServer) {
    controller.signal.addEventListener(
      "abort",
      () =>
        controller.signal.reason === "SIGHUP" ? limit.enforce() : limit.watch(),
    );
  }
  const interrupt = (name: "SIGINT" | "SIGTERM") => {
    if (command.handlesSignals) return;
    const isFirst = !controller.signal.aborted;
    controller.abort(name);
    if (!isFirst && name === "SIGTERM" && isSupervised) return;
    if (!isFirst || !command.finishesItself) {
      const terminated = isEndless ? ExitCode.DONE : TERMINATED_EXIT_CODE;
      resolve(name === "SIGINT" ? ExitCode.INTERRUPTED : terminated);
    }
  };
  const stops = (["SIGINT", "SIGTERM"] as const).map((name) =>
    process.onSignal(name, () => interrupt(name))
  );
  // Both a terminal and its shell send a hangup, so a second one does not cut the cleanup short.
  if (command.finishesItself) {
    stops.push(process.onSignal("SIGHUP", () => controller.abort("SIGHUP")));
  }
  if (command.isServer) {
    stops.push(
      process.onSignal("SIGQUIT", () =>
        printError(
          process,
          "kq ignores SIGQUIT, and has no thread dump; SIGTERM stops it",
        )),
    );
  }
  // The parent that would have stopped it is gone.
  process.onParentEnded(() =>
    clock.after(command.outlivesParentMs ?? 0, () => {
      if (command.isServer) limit.enforce();
      interrupt("SIGTERM");
    })
  );
  return {
    signal: controller.signal,
    cutShort: promise,
    limitShutdown: () => limit.enforce(),
    exitCode: (own) => {
      const { reason } = controller.signal;
      if (reason === "SIGHUP") return 129;
      return reason === "SIGTERM" && own === ExitCode.INTERRUPTED
        ? TERMINATED_EXIT_CODE
        : own;
    },
    stop() {
      limit.close();
      for (const stop of stops) stop();
    },
  };
}

function report(
  error: unknown,
  name: string,
  argv: readonly string[],
  process: Process,
): number {
  const code = exitCodeOf(error);
  if (code === ExitCode.DONE) return code;
  if (!(error instanceof Error)) {
    printError(process, `${name}: ${String(error)}`);
    return code;
  }
  const help = error instanceof UsageError
    ? ` (${name} --help)`
    : "addresses" in error && Array.isArray(error.addresses)
    ? startHint(error.addresses, error)
    : "";
  if (error.message !== "") {
    const prefix = error instanceof ConfigError && error.position !== null
      ? ""
      : `${name}: `;
    printError(process, prefix + oneLine(error.message) + help);
  }
  if (argv.includes("--verbose") && error.stack !== undefined) {
    printError(process, stackOf(error));
  }
  return code;
}

function oneLine(message: string): string {
  return message.trim().replaceAll(/\s*\n\s*/g, " ");
}

/**
 * Lookalike spaces and invisible characters, which are often the cause of the error.
 * Control characters in names would move the cursor.
 */
const UNSEEN =
  /(?![\t\n])[\p{Cc}\u00a0\u00ad\u1680\u2000-\u200b\u200e\u200f\u2028-\u202f\u205f-\u2064\u3000\ufeff]/gu;

function printError(process: Process, line: string): void {
  const shown = escapeMatches(line, UNSEEN);
  eraseStatusLine(process);
  process.writeStderr(new TextEncoder().encode(`${shown}\n`));
}

async function confirm(process: Process, question: string): Promise<boolean> {
  if (!process.stdinIsTerminal) return false;
  process.writeStderr(new TextEncoder().encode(`${question} [y/N] `));
  return await readReply(process) === true;
}
