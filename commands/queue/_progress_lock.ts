// Keeps two redrives from using one progress group at once, on any Kafka cluster.
//
// A redrive joins that group with an assignor name of its own. The group coordinator rejects a
// second member, which shares no assignor with the first. If the holder dies, its session expires;
// if it only stalls, its next commit fails, and it commits before each batch that it sends.

import { Admin } from "../../core/client/admin.ts";
import type { Cluster } from "../../core/client/cluster.ts";
import { readConsumerSettings } from "../../core/client/consumer/consumer_settings.ts";
import { commitOffsetsAs } from "../../core/client/admin/group_offsets.ts";
import { noAssignments } from "../../core/client/group/assignor.ts";
import { ClassicMember } from "../../core/client/group/classic_member.ts";
import type { OffsetToCommit } from "../../core/client/group/group_offsets.ts";
import { isExpulsion } from "../../core/client/group/membership.ts";
import { throwFirst } from "../../core/client/results.ts";
import { encodeHex } from "../../core/platform/base/bytes.ts";
import { DAY_MS } from "../../core/platform/base/units.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";

const ASSIGNOR_PREFIX = "redrive-";
const RETRY_MS = 500;
const LEAVE_MS = 2000;
/** How long a killed redrive blocks the next one. Brokers accept 6 s or more by default. */
const SESSION_TIMEOUT_MS = 15_000;

export class ProgressLock {
  readonly #context: CommandContext;
  readonly #cluster: Cluster;
  readonly #group: string;
  readonly #member: ClassicMember;
  #wake = (): void => {};

  /** @param config The client's settings. */
  constructor(
    context: CommandContext,
    cluster: Cluster,
    group: string,
    config: ReadonlyMap<string, string>,
  ) {
    this.#context = context;
    this.#cluster = cluster;
    this.#group = group;
    const assignor = {
      name: ASSIGNOR_PREFIX + encodeHex(context.host.randomBytes(8)),
      isCooperative: false,
      userData: () => null,
      assign: noAssignments,
    };
    const texts = new Map([
      ["bootstrap.servers", config.get("bootstrap.servers")!],
      ["group.id", group],
      ["max.poll.interval.ms", `${DAY_MS}`],
      [
        "session.timeout.ms",
        config.get("session.timeout.ms") ?? `${SESSION_TIMEOUT_MS}`,
      ],
    ]);
    this.#member = new ClassicMember({
      cluster,
      settings: readConsumerSettings(texts).group!,
      plan: () => ({
        topics: [],
        assignors: [assignor],
        ownedPartitions: [],
        lastPartitions: [],
        lastGenerationId: -1,
        rack: "",
      }),
      onChange: () => this.#wake(),
    });
  }

  /**
   * Waits until no other redrive holds the lock.
   *
   * @param waitMs The limit for that wait.
   */
  async acquire(waitMs: number): Promise<void> {
    const { host: { clock }, interrupted, note } = this.#context;
    const deadlineMs = clock.monotonicMs() + waitMs;
    const busy = `another redrive is using group ${this.#group}`;
    for (let attempt = 1; !interrupted.aborted; attempt++) {
      await this.#rejectOtherUses();
      const failure = await this.#join();
      if (failure === null) return;
      if (!hasName(failure, "INCONSISTENT_GROUP_PROTOCOL")) throw failure;
      if (clock.monotonicMs() >= deadlineMs) {
        throw new ExitError(
          ExitCode.REFUSED,
          `nothing was sent, because ${busy}; repeat the command when it has ended`,
        );
      }
      if (attempt === 1) note(`waiting: ${busy}`);
      await sleep(clock, RETRY_MS);
    }
    throw new ExitError(ExitCode.INTERRUPTED);
  }

  /** @throws {ExitError} If the lock is lost. */
  async commit(offset: OffsetToCommit): Promise<void> {
    const cluster = this.#cluster;
    this.#member.notePoll();
    const { committer } = this.#member;
    // Without a generation, the commit would succeed in an empty group.
    const results = committer.generationId < 0
      ? [{ error: new KafkaError("UNKNOWN_MEMBER_ID") }]
      : await commitOffsetsAs(cluster, committer, [offset], {
        deadlineMs: cluster.deadline(),
      });
    if (results.some(({ error }) => error !== null && isExpulsion(error))) {
      throw new ExitError(
        ExitCode.FAILED,
        `stopped, because this redrive has lost its session in group ${this.#group}, and another may have started; ` +
          "a new run continues, and may repeat the last batch",
      );
    }
    throwFirst(results);
  }

  async release(): Promise<void> {
    await this.#member.leave(
      "the redrive has ended",
      this.#cluster.deadline(LEAVE_MS),
    );
    this.#member.close();
  }

  /**
   * A group with the KIP-848 protocol would accept the join, and so let the redrive move its
   * offsets. A share group rejects the join with the same error as a lock that is held.
   */
  async #rejectOtherUses(): Promise<void> {
    // If this fails, so does the join.
    const [{ value }] = await new Admin(this.#cluster).describeGroups([
      this.#group,
    ]);
    const rejection = (reason: string) =>
      new ExitError(
        ExitCode.REFUSED,
        `cannot record the progress in group ${this.#group}: ${reason}; choose another with --progress-group`,
      );
    if (value?.type === "share") throw rejection("it is a share group");
    if (!value?.members.length) return;
    // A classic group has no assignor during a rebalance.
    const { epoch, assignor } = value;
    if (epoch === null && assignor === "") return;
    if (assignor.startsWith(ASSIGNOR_PREFIX)) return;
    throw rejection("it has running consumers");
  }

  /** @returns `null` once this is the group's only member. */
  async #join(): Promise<Error | null> {
    const member = this.#member;
    for (;;) {
      member.notePoll();
      member.join();
      while (member.isJoining) {
        await new Promise<void>((wake) => this.#wake = wake);
      }
      if (member.takeOutcome() !== null) return null;
      const failure = member.takeFailure();
      if (failure !== null) return failure;
    }
  }
}
