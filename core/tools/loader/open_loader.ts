// Puts a loader together from its flags.

import type { JobFlags } from "../cli/args/job_flags.ts";
import type { CommandContext } from "../cli/command.ts";
import { checkTopicName } from "../cli/expressions/topic_spec.ts";
import { JobRules } from "../queues/job_rules.ts";
import type { RecordDecoder } from "../registry/record_decoder.ts";
import type { Batches } from "../sinks/batch.ts";
import type { MemberCalls } from "../sinks/member_calls.ts";
import { BatchCommand } from "./batch_command.ts";
import { CommandSink } from "./command_sink.ts";
import { DeadLetterTopic } from "./dead_letter_topic.ts";

export interface LoaderRequest {
  readonly words: readonly string[];
  readonly countMax: number;
  readonly ageMs: number;
  readonly flags: JobFlags & {
    readonly output: string;
    readonly "dead-letter-topic": string | undefined;
  };
  readonly config: ReadonlyMap<string, string>;
  readonly decoder: RecordDecoder | null;
  readonly hasEnd: boolean;
}

/** @throws {ExitError} If the program does not exist, or the dead-letter topic cannot be used. */
export async function openLoader(
  context: CommandContext,
  calls: MemberCalls,
  batches: Batches,
  { words, flags, config, decoder, ...limits }: LoaderRequest,
): Promise<CommandSink> {
  const rules = new JobRules(context.host.clock, flags, config);
  const command = new BatchCommand(context, {
    words,
    rules,
    batches,
    decoder,
    isSeekable: flags.output === "parquet",
  });
  const name = flags["dead-letter-topic"];
  if (name !== undefined) checkTopicName(name);
  const deadLetters = name === undefined
    ? null
    : new DeadLetterTopic(context, calls, config, name);
  await deadLetters?.provide();
  return new CommandSink(context, calls, {
    ...limits,
    backoffMaxMs: rules.backoffMaxMs,
    command,
    deadLetters,
  });
}
