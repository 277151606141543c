// Scripts for `kq sql`: variables, other scripts and SPOOL are handled here; all other
// statements go to the engine in this process, or to a server.

import { decodeUtf8 } from "../../platform/base/bytes.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { readFileOrPipe } from "../cli/read_text.ts";
import { printable } from "../cli/formats/rows.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { AssertionFailure } from "../../processing/sql/cluster/assertions.ts";
import { RecordError } from "../../processing/sql/formats/format.ts";
import { SqlError } from "../../processing/sql/sql_error.ts";
import {
  changeVariable,
  fillVariables,
  splitStatements,
} from "../../processing/sql/text/split_statements.ts";
import {
  type ParsedStatement,
  parseStatements,
} from "../../processing/sql/text/statements.ts";
import type { Statement } from "../../processing/sql/text/syntax.ts";
import type { SqlScreen } from "./screen.ts";

/** Executes statements. */
export interface Backend {
  run(statement: Statement, text: string): Promise<void>;
  /** Whether a statement ends by itself. */
  hasEnd(statement: Statement): boolean;
  /** The names that statements can currently use. */
  names(): Promise<string[]>;
  /** A human-readable description of where statements run. */
  place(): Promise<string>;
  /** Waits for running queries until the user interrupts. */
  linger(): Promise<void>;
  close(): Promise<void>;
}

interface SessionOptions {
  readonly screen: SqlScreen;
  readonly variables: Map<string, string>;
  /** A query is ended after this time. */
  readonly timeoutMs: number | undefined;
  /** @param url A server's URL; by default, the one from the command line. */
  connect(context: CommandContext, url?: string): Backend;
}

const SCRIPT_DEPTH_MAX = 20;

export class ScriptSession {
  backend: Backend;
  readonly #context: CommandContext;
  readonly #whole: AbortSignal;
  #current = new AbortController();

  constructor(context: CommandContext, readonly options: SessionOptions) {
    const signal = () => this.#current.signal;
    // Each statement is ended separately.
    this.#context = {
      ...context,
      get interrupted() {
        return signal();
      },
    };
    this.#whole = context.interrupted;
    this.#whole.addEventListener("abort", () => this.interrupt());
    this.backend = options.connect(this.#context);
  }

  interrupt(): void {
    this.#current.abort();
  }

  async moveTo(url: string): Promise<void> {
    const next = this.options.connect(this.#context, url);
    await next.place();
    await this.backend.close();
    this.backend = next;
  }

  /** @throws {UsageError} For an invalid statement, with its line. */
  async run(script: string): Promise<void> {
    const { screen, variables } = this.options;
    if (screen.output === "parquet") {
      let queryCount = 0;
      await this.#forEach(script, new Map(variables), ({ statement }) => {
        if (statement.kind === "select") screen.checkQueryCount(++queryCount);
      });
    }
    await this.#forEach(script, variables, (parsed) => this.#runOne(parsed));
  }

  /** Visits the statements of a script and of the scripts that it runs, and applies DEFINE and UNDEFINE. */
  async #forEach(
    script: string,
    variables: Map<string, string>,
    visit: (parsed: ParsedStatement) => Promise<void> | void,
    depth = 0,
  ): Promise<void> {
    for (const { text, at } of splitStatements(script)) {
      try {
        const filled = fillVariables(text, variables);
        for (const parsed of parseStatements(filled, "script")) {
          const { statement } = parsed;
          await visit(parsed);
          if (statement.kind === "define") changeVariable(variables, statement);
          if (statement.kind !== "runScript") continue;
          if (depth >= SCRIPT_DEPTH_MAX) {
            throw new SqlError(`${statement.path} runs itself`, statement.at);
          }
          const inner = decodeUtf8(
            await readFileOrPipe(this.#context, statement.path),
          );
          await this.#forEach(inner, variables, visit, depth + 1);
        }
      } catch (error) {
        if (error instanceof AssertionFailure || error instanceof RecordError) {
          throw new ExitError(ExitCode.FAILED, printable(error.message));
        }
        if (!(error instanceof SqlError)) throw error;
        const place = error.at === null ? null : at + error.at;
        throw new UsageError(
          printable(new SqlError(error.message, place).placedIn(script)),
        );
      }
    }
  }

  async #runOne({ statement, text }: ParsedStatement): Promise<void> {
    const { screen, variables } = this.options;
    screen.record(`${text};\n`);
    if (statement.kind === "define" || statement.kind === "runScript") return;
    if (statement.kind === "spool") return screen.spool(statement.path);
    if (statement.kind === "show" && statement.what === "VARIABLES") {
      return await screen.list({
        columns: ["NAME", "VALUE"],
        rows: [...variables],
      });
    }
    await this.#send(statement, text);
  }

  async #send(statement: Statement, text: string): Promise<void> {
    const { timeoutMs } = this.options;
    const current = this.#current;
    const isTimed = timeoutMs !== undefined &&
      ["select", "print"].includes(statement.kind);
    const cancel = isTimed
      ? this.#context.host.clock.after(timeoutMs, () => current.abort("late"))
      : null;
    try {
      await this.backend.run(statement, text);
    } catch (error) {
      if (!current.signal.aborted) throw error;
    } finally {
      cancel?.();
      if (!this.#whole.aborted) this.#current = new AbortController();
    }
    if (!current.signal.aborted) return;
    if (current.signal.reason !== "late") {
      const isCleanStop = this.#whole.reason === "SIGTERM" &&
        ["select", "print"].includes(statement.kind) &&
        !this.backend.hasEnd(statement);
      throw new ExitError(
        isCleanStop ? ExitCode.DONE : ExitCode.INTERRUPTED,
        "interrupted",
      );
    }
    if (this.backend.hasEnd(statement)) {
      throw new ExitError(
        ExitCode.TIMED_OUT,
        "the result is incomplete: --query-timeout ended it after " +
          `${timeoutMs} ms`,
      );
    }
  }

  async close(): Promise<void> {
    this.options.screen.spool(null);
    await this.backend.close();
  }
}
