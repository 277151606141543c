// The checks before a redrive sends a batch of dead letters.

import { type Admin, ConfigResourceType } from "../../core/client/admin.ts";
import { asError } from "../../core/client/client_error.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { quoted } from "../../core/platform/base/command_call.ts";
import { DAY_MS, MINUTE_MS } from "../../core/platform/base/units.ts";
import { notChecked } from "../../core/tools/cli/check_result.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import {
  confirmHarms,
  type Harm,
  type HarmFlags,
} from "../../core/tools/cli/harm.ts";
import { formatMoment } from "../../core/tools/cli/expressions/time_expression.ts";
import type { PrintedRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";

const RETENTION = "offsets.retention.minutes";
const DEFAULT_RETENTION_MS = 7 * DAY_MS;

export class RedriveChecks {
  readonly #context: CommandContext;
  readonly #admin: Admin;
  readonly #flags: HarmFlags;
  readonly #checkedTargets = new Set<string>();
  #retentionMs: number | undefined;
  #hasReportedAge = false;
  #hasWritten = false;
  /** What the batch that is being checked may do. */
  readonly #harms: Harm[] = [];

  constructor(context: CommandContext, admin: Admin, flags: HarmFlags) {
    this.#context = context;
    this.#admin = admin;
    this.#flags = flags;
  }

  /** A mistyped topic would be auto-created, and its dead letters would count as sent. */
  async checkTargets(
    topics: readonly string[],
    isTracked: boolean,
  ): Promise<void> {
    const names = [...new Set(topics).difference(this.#checkedTargets)];
    if (names.length === 0) return;
    for (const name of names) this.#checkedTargets.add(name);
    for (const { name, error } of await this.#admin.describeTopics(names)) {
      if (!hasName(error, "UNKNOWN_TOPIC_OR_PARTITION")) continue;
      this.#context.note(
        `warning: topic ${name} does not exist; ${
          isTracked
            ? "if the brokers auto-create it, its dead letters count as sent, and only --again sends them to another topic"
            : "the brokers may auto-create it"
        }`,
      );
      this.#harms.push("send records to a misspelled topic");
    }
  }

  /** The progress is a committed offset, which may have expired since an old dead letter was sent. */
  async checkAge(
    letters: readonly PrintedRecord[],
    group: string,
  ): Promise<void> {
    const nowMs = this.#context.host.clock.wallMs();
    const olderThan = (ageMs: number) =>
      letters.find(({ timestampMs }) => timestampMs < nowMs - ageMs);
    if (this.#hasReportedAge || olderThan(MINUTE_MS) === undefined) return;
    const retentionMs = this.#retentionMs ??= await this.#readRetentionMs();
    const old = olderThan(retentionMs);
    if (old === undefined) return;
    this.#hasReportedAge = true;
    const limit = formatMoment(nowMs - retentionMs);
    this.#context.notChecked(notChecked(
      `whether an earlier run has sent the dead letters from before ${limit}, such as ${old.topic}:${old.partition} offset ${old.offset}`,
      `the progress in group ${group} expires after ${RETENTION}; to leave them out, pass --where ${
        quoted(`timestamp > ${limit}`)
      }`,
    ));
    this.#harms.push("send records twice");
  }

  /** @throws {ExitError} If the batch that begins with this dead letter must not be sent. */
  async beforeWrite(
    { topic, partition, offset }: PrintedRecord,
  ): Promise<void> {
    const stop = `stopped before ${topic}:${partition} offset ${offset}`;
    try {
      if (!this.#flags["dry-run"]) this.#context.stopIfIncomplete();
    } catch (error) {
      // That error states that nothing was changed.
      if (!this.#hasWritten) throw error;
      throw new ExitError(
        ExitCode.FAILED,
        `${stop}, because a check could not run; the listed dead letters were sent`,
      );
    }
    await confirmHarms(
      this.#context,
      this.#flags,
      { found: this.#harms.splice(0), flag: "yes" },
      this.#hasWritten
        ? `sent the listed dead letters, and ${stop}`
        : undefined,
    );
    this.#hasWritten = true;
  }

  async #readRetentionMs(): Promise<number> {
    const [nodeId] = this.#admin.cluster.metadata.nodes.keys();
    const [{ error, entries }] = await this.#admin.describeConfigs(
      [{ type: ConfigResourceType.broker, name: `${nodeId}` }],
      { keys: [RETENTION] },
    ).catch((error) => [{ error: asError(error), entries: [] }]);
    const minutes = error === null ? Number(entries[0]?.value) : NaN;
    if (minutes > 0) return minutes * MINUTE_MS;
    this.#context.notChecked(notChecked(
      `how long the progress lasts (${RETENTION}), so 7 days are assumed`,
      error ?? "the broker does not report that setting",
    ));
    return DEFAULT_RETENTION_MS;
  }
}
