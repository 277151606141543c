// Runs Apache Kafka's command line tools in one long-lived JVM (see JavaTools.java).

import { LineProcess } from "../line_process.ts";
import {
  KAFKA_3,
  KAFKA_4,
  requireKafkaClassPath,
  SMALL_JVM,
} from "./apache_kafka.ts";
import { compileProgram } from "./compile.ts";

/** The result of a tool's run. */
export interface ToolResult {
  /** Its exit code; -1 while it runs. */
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** A JVM that runs tools. */
export class JavaTools {
  /** The jars of the tools' release, for a tool that needs its own JVM. */
  readonly classPath: string;
  readonly #process: LineProcess;
  /** The process responds in order, so each call waits for the previous one. */
  #last: Promise<unknown> = Promise.resolve();

  private constructor(classPath: string, process: LineProcess) {
    this.classPath = classPath;
    this.#process = process;
  }

  /**
   * @param version The release of Apache Kafka whose tools run.
   * @throws {UnavailableError}
   */
  static async open(
    version: string = KAFKA_3,
    logLevel: "error" | "warn" = "error",
  ): Promise<JavaTools> {
    const classPath = await requireKafkaClassPath(version);
    const programPath = await compileProgram(
      classPath,
      new URL("./JavaTools.java", import.meta.url),
      (source) =>
        version === KAFKA_4
          ? source.replace("utils.Exit;", "utils.internals.Exit;")
          : source,
    );
    return new JavaTools(
      classPath,
      new LineProcess("Java", "java", [
        ...SMALL_JVM,
        "-Xmx1g",
        `-Dorg.slf4j.simpleLogger.defaultLogLevel=${logLevel}`,
        "-cp",
        programPath,
        "JavaTools",
      ]),
    );
  }

  /** Runs a tool and returns its output; throws if it failed. */
  async run(
    tool: string,
    args: readonly string[],
    stdin = "",
  ): Promise<string> {
    const result = await this.respond(tool, args, stdin);
    // Several tools exit with 0 after they have printed an error.
    const text = `${result.err}\n${result.out}`;
    const failure = text.split("\n").find((line) =>
      /exception|^error/i.test(line)
    );
    if (result.code === 0 && failure === undefined) return result.out;
    throw new Error((failure ?? result.err.trim().slice(-500)).trim());
  }

  /**
   * Runs a tool and returns its result, whether it failed or not. `withHooks` adds the errors
   * of its shutdown hooks, where the console producer sends its last records.
   */
  respond(
    tool: string,
    args: readonly string[],
    stdin = "",
    { withHooks = false } = {},
  ): Promise<ToolResult> {
    return this.#ask({ tool, args, stdin, withHooks });
  }

  /** Starts a named tool concurrently with the others. */
  async start(
    name: string,
    tool: string,
    args: readonly string[],
  ): Promise<void> {
    await this.#ask({ start: name, tool, args });
  }

  /** What a started tool has written so far. */
  look(name: string): Promise<ToolResult> {
    return this.#ask({ look: name });
  }

  /** Stops a started tool as a signal would, and waits for it. */
  stop(name: string): Promise<ToolResult> {
    return this.#ask({ stop: name });
  }

  async #ask(request: unknown): Promise<ToolResult> {
    const line = JSON.stringify(request);
    const response = this.#last.then(() => this.#process.ask(line));
    this.#last = response.catch(() => {});
    return JSON.parse(await response);
  }

  close(): Promise<void> {
    return this.#process.close();
  }
}
