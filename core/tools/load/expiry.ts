// Stops a load at the first record that the topic's retention would delete at once.

import type { Admin } from "../../client/admin.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import { BEFORE_CHANGE, notChecked } from "../cli/check_result.ts";
import type { CommandContext } from "../cli/command.ts";
import { formatMoment } from "../cli/expressions/time_expression.ts";
import { confirmHarms, type HarmFlags } from "../cli/harm.ts";
import { withAdminOf } from "../connection/connect.ts";
import { hasName } from "../inventory/read_errors.ts";
import { configsToCheck } from "../topics/configs_to_check.ts";

/** A younger record costs no lookup, so a pipe of live records needs no more than Write. */
const AGE_MIN_MS = MINUTE_MS;
const CHECK = "whether old records expire at once";

export class ExpiryCheck {
  #context: CommandContext;
  readonly #config: Map<string, string>;
  readonly #flags: HarmFlags & { readonly topic: string };
  /** Records with an earlier timestamp need `confirm`. */
  #limitMs: number;
  /** `null` if it cannot be read, and `undefined` before the lookup. */
  #retentionMs: number | null | undefined;

  constructor(
    context: CommandContext,
    config: Map<string, string>,
    flags: HarmFlags & { readonly topic: string },
  ) {
    this.#context = context;
    this.#config = config;
    this.#flags = flags;
    this.#limitMs = flags.yes ? 0 : context.host.clock.wallMs() - AGE_MIN_MS;
  }

  /** Keeps what the user has accepted, and prints further messages in this context. */
  continuedIn(context: CommandContext): this {
    this.#context = context;
    return this;
  }

  /** Whether `confirm` must run before this record is sent. Afterwards, it is false for that record. */
  isSuspect(timestampMs: number | undefined): timestampMs is number {
    // A record without a timestamp (-1) expires by the time of its write.
    return timestampMs !== undefined && timestampMs >= 0 &&
      timestampMs < this.#limitMs;
  }

  /** @throws If the record may expire at once, and the user does not accept that. */
  async confirm(timestampMs: number, place: string): Promise<void> {
    const context = this.#context, { topic } = this.#flags;
    if (this.#retentionMs === undefined) {
      this.#retentionMs = await this.#readRetentionMs();
    }
    if (this.#retentionMs !== null) {
      this.#limitMs = context.host.clock.wallMs() - this.#retentionMs;
      if (timestampMs >= this.#limitMs) return;
      context.note(
        `warning: ${place} has the timestamp ${formatMoment(timestampMs)}, ` +
          `which is past retention.ms=${this.#retentionMs} of ${topic}: to keep such records, raise that setting first`,
      );
    }
    await confirmHarms(
      context,
      this.#flags,
      { found: ["write records that expire at once"], flag: "yes" },
      `${place} was not sent`,
    );
    this.#limitMs = 0;
  }

  /** Infinity if the topic does not delete records by their own timestamps. */
  async #readRetentionMs(): Promise<number | null> {
    const entries = await withAdminOf(
      this.#context,
      this.#config,
      (admin) => this.#readConfigs(admin),
    );
    const settings = new Map(entries.map(({ name, value }) => [name, value]));
    if (!settings.has("retention.ms")) return null;
    const retentionMs = Number(settings.get("retention.ms"));
    const expires = retentionMs >= 0 &&
      settings.get("cleanup.policy")?.includes("delete") &&
      settings.get("message.timestamp.type") !== "LogAppendTime";
    return expires ? retentionMs : Infinity;
  }

  /** For a topic that the load will create, these are the brokers' defaults. */
  async #readConfigs(
    admin: Admin,
  ): Promise<readonly { name: string; value: string | null }[]> {
    const context = this.#context, name = this.#flags.topic;
    const [described] = await configsToCheck(context, admin, [name], CHECK);
    if (!hasName(described?.error, "UNKNOWN_TOPIC_OR_PARTITION")) {
      return described?.entries ?? [];
    }
    const [{ configs }] = await admin.createTopics([{ name }], {
      validateOnly: true,
    });
    if (configs?.length) return configs;
    context.notChecked(
      notChecked(CHECK, `topic ${name} does not exist; create it first`),
      BEFORE_CHANGE,
    );
    return [];
  }
}
