// A session of zkCli.sh or zookeeper-shell.sh: one command from the arguments, or one from
// each line of standard input. As in ZooKeeper, the exit code is that of the last command.

import { RequestTooLargeError } from "../../client/zookeeper/call.ts";
import {
  EnsembleUnreachableError,
  type ZooKeeperClient,
} from "../../client/zookeeper/zookeeper_client.ts";
import { EncodingError, utf8Decoder } from "../../platform/base/decode_text.ts";
import { KIB, MIB } from "../../platform/base/units.ts";
import type { ZnodeWatcher } from "../../platform/coordination/znode_client.ts";
import { ZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import type { ShellCall } from "./shell_call.ts";
import { SHELL_COMMANDS } from "./shell_commands.ts";
import { errorText, eventText, statText } from "./shell_output.ts";
import { withZooKeeper, type ZkFlags } from "./zk.ts";

/** ZooKeeper has these commands, so a script must not continue as if they had run. */
const UNSUPPORTED = [
  "addWatch",
  "connect",
  "history",
  "printwatches",
  "redo",
  "removewatches",
];
const LINE_LENGTH_MAX = 16 * MIB;

/** A line for each command. */
export const SHELL_USAGE: readonly string[] = [
  ...Object.entries(SHELL_COMMANDS).map(([name, { usage }]) =>
    `${name} ${usage}`.trim()
  ),
  "quit",
];

/** @param words A command; if empty, commands are read from standard input. @returns The exit code. */
export async function runShell(
  context: CommandContext,
  flags: ZkFlags,
  words: readonly string[],
): Promise<number> {
  const { out } = context;
  await out.line(`Connecting to ${flags.zookeeper}`);
  // Scripts skip these lines by their number.
  if (words.length === 0) {
    await out.line("Welcome to ZooKeeper!\nJLine support is disabled");
  }
  await out.flush();
  try {
    return await withZooKeeper(context, flags, async (client) => {
      await out.line(eventText(null));
      await out.flush();
      const shell = new Shell(context, client);
      let code: number = ExitCode.DONE;
      for await (
        const [name, ...rest] of words.length > 0
          ? [words]
          : readCommands(context)
      ) {
        if (name === "quit") break;
        if (name !== undefined) code = await shell.run(name, rest);
      }
      return code;
    });
  } catch (error) {
    if (error instanceof EnsembleUnreachableError) {
      context.note(errorText("CONNECTION_LOSS", pathIn(words)));
    }
    if (error instanceof ZkError) {
      context.note(errorText(error.errorName, pathIn(words)));
    }
    throw error;
  }
}

class Shell {
  readonly #context: CommandContext;
  readonly #client: ZooKeeperClient;

  constructor(context: CommandContext, client: ZooKeeperClient) {
    this.#context = context;
    this.#client = client;
  }

  /** Runs a command, and prints its result or error. @returns Its exit code. */
  async run(name: string, words: readonly string[]): Promise<number> {
    const { out, note } = this.#context;
    try {
      if (!Object.hasOwn(SHELL_COMMANDS, name)) this.#reject(name);
      const { args, options } = parseCall(name, words);
      const watch = "w" in options ? this.#printEvent : undefined;
      const stat = await SHELL_COMMANDS[name].run({
        client: this.#client,
        out,
        note,
        args,
        options,
        watch,
      });
      if (stat && "s" in options) await out.line(statText(stat));
      return ExitCode.DONE;
    } catch (error) {
      if (error instanceof ZkError) {
        note(errorText(error.errorName, pathIn(words)));
        if (error instanceof RequestTooLargeError) note(error.message);
      } else if (error instanceof UsageError) note(error.message);
      else throw error;
      return ExitCode.FAILED;
    } finally {
      await out.flush();
    }
  }

  #reject(name: string): never {
    const { note, process } = this.#context;
    if (UNSUPPORTED.includes(name)) {
      const message =
        `${name} is not supported: use ZooKeeper's own zkCli.sh for it`;
      throw process.stdinIsTerminal
        ? new UsageError(message)
        : new ExitError(ExitCode.FAILED, message);
    }
    for (const line of SHELL_USAGE) note(`  ${line}`);
    throw new UsageError(`Command not found: ${name}`);
  }

  readonly #printEvent: ZnodeWatcher = (event) => {
    const { out } = this.#context;
    // The next flush reports a failure again.
    out.line(eventText(event)).then(() => out.flush()).catch(() => {});
  };
}

function pathIn(words: readonly string[]): string | undefined {
  return words.find((word) => word.startsWith("/"));
}

/** Options may stand anywhere, and surplus arguments are ignored, as in ZooKeeper. */
function parseCall(
  name: string,
  words: readonly string[],
): Pick<ShellCall, "args" | "options"> {
  const { usage } = SHELL_COMMANDS[name];
  const isSwitch = (letter: string) => usage.includes(`[-${letter}]`);
  const args: string[] = [];
  const options: Record<string, string> = {};
  const rest = [...words];
  while (rest.length > 0) {
    const word = rest.shift()!;
    const option = word.slice(1);
    if (word === "--") args.push(...rest.splice(0));
    else if (!/^-\D/.test(word)) args.push(word);
    else if (usage.includes(`[${word} `)) {
      if (rest.length === 0) {
        throw new UsageError(`Missing argument for option: ${option}`);
      }
      options[option] = rest.shift()!;
    } else if ([...option].every(isSwitch)) {
      for (const letter of option) options[letter] = "";
    } else throw new UsageError(`Unrecognized option: ${word}`);
  }
  const required = usage.replaceAll(/\[.*?\]/g, "").match(/\w+/g) ?? [];
  if (args.length < required.length) throw new UsageError(`${name} ${usage}`);
  return { args, options };
}

/** The words of each line of standard input, as it arrives. */
async function* readCommands(
  { process, interrupted, out }: CommandContext,
): AsyncGenerator<string[]> {
  const decoder = utf8Decoder();
  const decode = (bytes: Uint8Array | null): string => {
    try {
      return decoder(bytes);
    } catch (error) {
      if (!(error instanceof EncodingError)) throw error;
      throw new UsageError(
        `standard input: line ${error.line}: ${error.message}`,
      );
    }
  };
  const chunk = new Uint8Array(64 * KIB);
  let rest = "";
  for (;;) {
    if (process.stdinIsTerminal && out.isTerminal) {
      await out.text("[zk] ").then(() => out.flush());
    }
    const size = await process.readStdin(chunk);
    // A truncated last line could name the parent of the intended path.
    if (interrupted.aborted) throw new ExitError(ExitCode.INTERRUPTED);
    if (size === null) return yield splitWords(rest + decode(null));
    const lines = decode(chunk.subarray(0, size))
      .split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    yield* lines.map(splitWords);
    if (rest.length > LINE_LENGTH_MAX) {
      throw new UsageError(
        `standard input: expected lines of at most ${LINE_LENGTH_MAX} characters`,
      );
    }
  }
}

/** A quote counts only at the start of a word, so JSON without spaces needs none. */
function splitWords(line: string): string[] {
  return [...line.matchAll(/"([^"]*)"|'([^']*)'|[^ \t\r]+/g)].map((
    [word, double, single],
  ) => double ?? single ?? word);
}
