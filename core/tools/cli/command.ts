// The definition of a command: rows for its flags and arguments, and a function to run.
//
// Commands are listed in a table (`commands/mod.ts`) and imported only when
// they are called, so that the program starts as fast as its smallest command.

import type { Host, Process } from "../../platform/host/host.ts";
import type { ArgumentRow, FlagRows, FlagValues } from "./args/flags.ts";
import type { Output } from "./output.ts";
import type { Call } from "../../platform/base/command_call.ts";
import type { Permissions } from "./permissions.ts";
import type { NotChecked } from "./check_result.ts";
import type { PreviewRecorder } from "./preview.ts";

/** The context that a command receives besides its flags. */
export interface CommandContext {
  readonly host: Host;
  readonly process: Process;
  /** All commands, for commands that describe the others. */
  readonly table: CommandTable;
  /** Standard output: data, and nothing else. */
  readonly out: Output;
  /** Prints one line of status or warning on standard error. */
  note(line: string): void;
  /** Like `note`, but prints the line when the command ends, after its output. */
  noteAtEnd(line: string): void;
  /** Prints that one item failed, after the command's name. */
  fail(message: string): void;
  /**
   * Prints what is missing from the result. The command continues, and then exits with 1
   * instead of 0, unless it was given `--allow-partial`. JSON rows that are printed afterwards
   * have `isPartial: true`.
   */
  incomplete(missing: string): void;
  /**
   * Warns that a check could not run. JSON rows that are printed afterwards list it in
   * `notChecked`. With `--require-checks`, the command exits with 1 instead of 0.
   *
   * @throws {ExitError} With `precedesChange` and `--require-checks`, except in a dry run.
   */
  notChecked(
    result: NotChecked,
    options?: { readonly precedesChange: true },
  ): void;
  /**
   * Call it before a change, so that a partial selection changes nothing.
   *
   * @throws {ExitError} After `incomplete`, unless the command was given `--allow-partial`, and
   *   after `notChecked`, if it was given `--require-checks`.
   */
  stopIfIncomplete(): void;
  /** Set under the name of one of Kafka's or ZooKeeper's scripts: that name or path, as it was called. */
  readonly scriptPath?: string;
  /** True if the user accepts a result without what ACLs hide. */
  readonly allowsHidden?: boolean;
  /** Aborted by the first Ctrl-C, SIGTERM or SIGHUP, for commands that `finishesItself`. */
  readonly interrupted: AbortSignal;
  /** Resolves if a signal ends the program before the command has finished. Only a note can follow. */
  readonly abandoned?: Promise<unknown>;
  /** Ends the command if it has not stopped within minutes from now. For a server that has failed. */
  readonly limitShutdown?: () => void;
  /** Asks for confirmation on the terminal; returns `false` without asking if there is no terminal. */
  confirm(question: string): Promise<boolean>;
  /** Receives the commands that reverse a change, which are then not printed. */
  readonly onUndo?: (steps: readonly Call[]) => void;
  /** Set for a command with `previewFlags`, if one of them is given or the console runs it. */
  readonly preview?: PreviewRecorder;
}

/** Whether the web console runs the command. Its user has no flags and no Ctrl-C. */
export function isInConsole({ onUndo }: CommandContext): boolean {
  return onUndo !== undefined;
}

/** A command's rows and its function. */
interface Command<T extends FlagRows = FlagRows> {
  /**
   * Paragraphs for the command's help, separated by empty lines. The help wraps them, except
   * those that are indented further than the first.
   */
  readonly details?: string;
  readonly args: readonly ArgumentRow[];
  readonly flags: T;
  /** The ACLs that it needs; `null` if it sends no request to a broker. Only Kafka's scripts omit it. */
  readonly permissions?: Permissions | null;
  /** For a changing command without `--undo-file`: why it has no undo, or what to do instead. */
  readonly noUndo?: string;
  /** Complete command lines that can be typed as they are. */
  readonly examples: readonly string[];
  /** True if the command shuts down cleanly by itself when interrupted; others are abandoned. */
  readonly finishesItself?: boolean;
  /** Whether it prints until it is stopped, and has nothing to clean up. SIGTERM then ends it with exit code 0. */
  readonly isEndless?: (flags: FlagValues<T>) => boolean;
  /** True for a server. SIGQUIT does not end it, because operators of a JVM send that for a thread dump. */
  readonly isServer?: boolean;
  /** True if each item gets its own result. An error in another lookup, such as for an unrelated topic, is then only a warning. */
  readonly reportsEachItem?: boolean;
  /** True if the command listens for signals itself; no signal then ends it. */
  readonly handlesSignals?: boolean;
  /**
   * How long it keeps running after its parent process has died; other processes may need
   * it to shut down cleanly.
   */
  readonly outlivesParentMs?: number;
  /**
   * With this flag, the command is part of its parent's service, and a second SIGTERM does not
   * end it: systemd signals every process of a service, and then the parent does so again.
   */
  readonly supervisedFlag?: string;
  /** @returns The exit code; `undefined` means 0. */
  readonly run: (
    context: CommandContext,
    input: {
      readonly flags: FlagValues<T>;
      readonly args: readonly string[];
      /** The words after the command's name, for commands where flag order matters. */
      readonly argv?: readonly string[];
      /** How many of the arguments follow `--`. */
      readonly trailingCount?: number;
    },
  ) => Promise<number | void>;
}

/**
 * A command with any flags, as stored in the table. The parser builds the flags from the
 * same rows that type the function, so their type can be erased here.
 */
export interface AnyCommand extends Omit<Command, "run" | "isEndless"> {
  readonly isEndless?: (flags: { readonly [name: string]: unknown }) => boolean;
  readonly run: (
    context: CommandContext,
    input: {
      readonly flags: { readonly [name: string]: unknown };
      readonly args: readonly string[];
      /** The words after the command's name, for commands where flag order matters. */
      readonly argv?: readonly string[];
      /** How many of the arguments follow `--`. */
      readonly trailingCount?: number;
    },
  ) => Promise<number | void>;
}

/** Defines a command and infers its types. */
export function command<const T extends FlagRows>(
  definition: Command<T>,
): AnyCommand {
  return definition as unknown as AnyCommand;
}

/** A row of the table of commands. */
export interface CommandEntry {
  /** As typed, such as `topic create`. */
  readonly name: string;
  /** A one-line description. */
  readonly summary: string;
  readonly load: () => Promise<{ readonly default: AnyCommand }>;
}

export type CommandTable = readonly CommandEntry[];

/** The part of a command's context that waiting for a cluster needs. Servers have no `out`. */
export type WaitContext =
  & Pick<CommandContext, "host" | "note" | "interrupted">
  & Partial<Pick<CommandContext, "out">>;
