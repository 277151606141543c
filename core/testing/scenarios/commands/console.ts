// Runs a command line as the console does: through its list of allowed calls, and its runner.

import { callOf } from "../../../broker/features/console/allowed_calls.ts";
import type { Call } from "../../../platform/base/command_call.ts";
import type { CallEvent } from "../../../broker/features/console/call.ts";
import type { Order } from "../../../broker/features/console/runner_orders.ts";
import { jobWithSettings } from "../../../broker/features/console/way_in.ts";
import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { HttpStatusError } from "../../../platform/http/http_reply.ts";
import { parseArgs } from "../../../tools/cli/args/parse_args.ts";
import type { CommandEntry } from "../../../tools/cli/command.ts";
import type { World } from "../../../tools/cli/run.ts";
import { runJobs } from "../../../tools/console_runner/runner_jobs.ts";
import { FakeProcess } from "../../fakes/fake_process.ts";
import type { CommandResult } from "../../fixtures/command_world.ts";

/** The call for a command line; `null` if the console does not allow it. */
export async function consoleCall(
  { name, load }: CommandEntry,
  line: string,
  input?: string,
): Promise<Call | null> {
  const command = (await load()).default;
  const words = line.split(" ").slice(name.split(" ").length);
  const { flags, args } = parseArgs(words, command.flags, command.args);
  const given = Object.entries(flags).filter(([flag, value]) =>
    value !== command.flags[flag].default && value !== false &&
    `${value ?? ""}` !== "" && flag !== "output"
  ).map(([flag, value]) => [flag, value === true || `${value}`]);
  const call = { command: name, args, flags: Object.fromEntries(given), input };
  try {
    return callOf(encodeUtf8(JSON.stringify(call)));
  } catch (error) {
    if (error instanceof HttpStatusError) return null;
    throw error;
  }
}

/** The rows are returned as one JSON array. */
export async function runInConsole(
  world: Omit<World, "process">,
  call: Call,
  settings: readonly string[],
): Promise<CommandResult> {
  const input = new TransformStream<Uint8Array, Uint8Array>();
  const [reader, writer] = [
    input.readable.getReader(),
    input.writable.getWriter(),
  ];
  const send = (order: Order) =>
    void writer.write(encodeUtf8(`${JSON.stringify(order)}\n`));
  const result = { exitCode: -1, stdout: "", stderr: "" };
  const process = new FakeProcess();
  process.readStdin = async (target) => {
    const { value } = await reader.read();
    if (value !== undefined) target.set(value);
    return value?.length ?? null;
  };
  process.writeStdout = (line) => {
    const event: CallEvent = JSON.parse(decodeUtf8(line).replace(/^1 /, ""));
    if ("out" in event) {
      result.stdout += event.out;
      send({ id: 1, kind: "more" });
    } else if ("err" in event) result.stderr += event.err;
    else {
      result.exitCode = event.exitCode;
      void writer.close();
    }
    return Promise.resolve();
  };
  send({ id: 1, kind: "run", job: jobWithSettings(call, settings) });
  await runJobs({ ...world, process });
  const rows = result.stdout.split("\n").filter((row) => row !== "");
  // Partitions are read in any order.
  return { ...result, stdout: `[${rows.sort().join()}]` };
}
