// Writes a loader's bad records to a topic, with the headers that a broker gives the dead letters
// of a share group.

import { Admin } from "../../client/admin.ts";
import { createProducer, type Producer } from "../../client/producer.ts";
import { deadLetterHeaders } from "../../coordinators/share/dead_letter_records.ts";
import { commandLine } from "../../platform/base/command_call.ts";
import { counted } from "../../platform/base/counted.ts";
import type { CommandContext } from "../cli/command.ts";
import { exitCodeOf } from "../cli/exit_code.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { errorText } from "../cli/item_errors.ts";
import { ExitError } from "../cli/usage_error.ts";
import { hasName } from "../inventory/read_errors.ts";
import {
  DEAD_LETTER_PREFIX,
  LOADER_HEADER,
  RECORD_BYTES_MAX,
} from "../queues/dead_letters.ts";
import type { MemberCalls } from "../sinks/member_calls.ts";

export class DeadLetterTopic {
  #producer: Producer | null = null;
  #count = 0;

  constructor(
    private readonly context: CommandContext,
    private readonly calls: MemberCalls,
    private readonly config: ReadonlyMap<string, string>,
    readonly name: string,
  ) {}

  /** Creates the topic if it is missing. @throws {ExitError} If it cannot be used. */
  async provide(): Promise<void> {
    const { name, calls } = this, admin = new Admin(calls.consumer.cluster);
    let [{ error }] = await calls.retrying(() => admin.describeTopics([name]));
    if (hasName(error, "UNKNOWN_TOPIC_OR_PARTITION")) {
      [{ error }] = await admin.createTopics([{ name }]);
      if (error === null) {
        this.context.note(`created the dead-letter topic ${name}`);
      }
    }
    if (error === null || hasName(error, "TOPIC_ALREADY_EXISTS")) return;
    throw new ExitError(
      exitCodeOf(error),
      `cannot use the dead-letter topic ${name}: ${errorText(error)}`,
    );
  }

  /** Resolves when the brokers have the dead letter. @throws {ExitError} If they do not take it. */
  async write(
    record: PrintedRecord,
    reason: string,
    deliveryCount: number,
  ): Promise<void> {
    const { topic, partition, offset, key, value } = record;
    const { group } = this.calls;
    const producer = this.#producer ??= createProducer(
      this.context.host,
      new Map([["max.request.size", `${RECORD_BYTES_MAX}`], ...this.config]),
    );
    const headers = [
      ...record.headers.filter(({ key }) =>
        !key.startsWith(DEAD_LETTER_PREFIX)
      ),
      ...deadLetterHeaders({
        topic,
        partition,
        offset,
        group,
        deliveryCount,
        reason,
      }),
      LOADER_HEADER,
    ];
    await this.calls.retrying(() =>
      producer.send({ topic: this.name, key, value, headers })
    ).catch((error) => {
      throw new ExitError(
        exitCodeOf(error),
        `cannot write ${topic}:${partition} offset ${offset} to the dead-letter topic ${this.name}, so the next run starts with it: ${
          errorText(error)
        }`,
      );
    });
    this.#count++;
  }

  /** Reports what was written. */
  async close(): Promise<void> {
    await this.#producer?.close();
    if (this.#count === 0) return;
    const redrive = commandLine({
      command: "queue redrive",
      args: [this.name],
      flags: { group: this.calls.group },
    });
    this.context.note(
      `wrote ${
        counted(this.#count, "dead letter")
      } to ${this.name}; after you have fixed the cause, run ${redrive}`,
    );
  }
}
