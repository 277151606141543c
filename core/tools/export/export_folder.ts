// An export's folder as its group members use it: where they continue, and how they record progress.

import { Admin } from "../../client/admin.ts";
import type { CommittedOffset } from "../../client/group_consumer.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import { NO_TOPIC_ID, type TopicPartition } from "../../client/metadata.ts";
import { quoted } from "../../platform/base/command_call.ts";
import type { ObjectStore } from "../../platform/objects/object_store.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import type { MemberCalls } from "../sinks/member_calls.ts";
import { extensionOf, formatOfExtension, LastRanges } from "./file_names.ts";
import type { ExportForm, Positions } from "./positions.ts";
import { type Resumption, resumption } from "./resume.ts";

export interface Start extends Resumption, TopicPartition {
  readonly committedOffset: number;
  readonly topicId: string | null;
}

export class ExportFolder {
  #hasNotedStart = false;

  constructor(
    private readonly context: CommandContext,
    private readonly calls: MemberCalls,
    readonly store: ObjectStore,
    readonly form: ExportForm,
    private readonly positions: Positions,
  ) {}

  /** @throws {ExitError} If the folder may hold another topic of the same name, or holds a topic in another format. */
  async startsOf(stored: readonly CommittedOffset[]): Promise<Start[]> {
    const { calls, positions } = this;
    await calls.retrying(() => positions.load());
    const last = await calls.retrying(() => LastRanges.list(this.store));
    for (const topic of new Set(stored.map(({ topic }) => topic))) {
      this.#checkFormat(topic, last);
    }
    const starts = stored.map((committed): Start => {
      const { topic, partition, offset: committedOffset } = committed;
      const topicId = this.topicIdOf(topic);
      const found = resumption({
        committed,
        saved: positions.of(committed),
        last: last.of(committed),
        isAdded: positions.isAdded(committed),
        topicId,
      });
      return { topic, partition, committedOffset, topicId, ...found };
    });
    await this.#check(starts.filter(({ check }) => check !== null), last);
    this.#noteStart(starts);
    return starts;
  }

  save(
    offsets: readonly Pick<
      Start,
      "topic" | "partition" | "offset" | "topicId"
    >[],
  ): Promise<void> {
    const { topics } = this.calls.consumer.cluster.metadata;
    const positions = offsets.map((each) => ({
      ...each,
      partitionCount: topics.get(each.topic)?.partitions.length ||
        each.partition + 1,
    }));
    return this.positions.save(
      this.form,
      positions,
      (call) => this.calls.retrying(call),
    );
  }

  topicIdOf(topic: string): string | null {
    const id = this.calls.consumer.cluster.metadata.topics.get(topic)?.topicId;
    return id === undefined || id === NO_TOPIC_ID ? null : id;
  }

  /** Each record is written once, so the files of either format would have a gap. */
  #checkFormat(topic: string, last: LastRanges): void {
    const extension = last.newest(topic)?.extension;
    if ([undefined, extensionOf(this.form.format)].includes(extension)) return;
    throw new UsageError(
      `${this.store.url} has topic ${topic} in .${extension} files, which would lack the next records; pass -o ${
        formatOfExtension(extension!)
      }, or use another folder and another group`,
    );
  }

  async #check(starts: readonly Start[], last: LastRanges): Promise<void> {
    if (starts.length === 0) return;
    const { url } = this.store;
    const ends = await this.#offsetsAt(starts, () => OffsetAt.latest);
    const short = starts.findIndex(({ offset }, at) => ends[at] < offset);
    if (short >= 0) {
      const { topic, partition, offset } = starts[short];
      throw new ExitError(
        ExitCode.REFUSED,
        `the export to ${url} has already reached offset ${offset} of ${topic}:${partition}, which now ends at ${
          ends[short]
        }; the topic was truncated or recreated, so use another folder`,
      );
    }
    const undated = starts.filter(({ check }) => check === "old");
    const newer = await this.#offsetsAt(
      undated,
      (start) => Math.ceil(last.of(start)!.modifiedMs) + 1,
    );
    const doubtful = [
      ...starts.filter(({ check }) => check === "other"),
      ...undated.filter(({ offset }, at) =>
        newer[at] >= 0 && newer[at] < offset
      ),
    ];
    if (doubtful.length === 0) return;
    const [{ topic, partition, offset, check }] = doubtful;
    const resets = doubtful.map(({ topic, partition, offset }) =>
      `kq offset reset ${
        quoted(this.calls.group)
      } --topic ${topic}:${partition} --to-offset ${offset} --execute`
    );
    throw new ExitError(
      ExitCode.REFUSED,
      `the export to ${url} has already reached offset ${offset} of ${topic}:${partition}, but the topic ${
        check === "other"
          ? "has another id now"
          : "has records before that offset that are newer than the files"
      }; if it was recreated, use another folder; if it has the same records, run ${
        resets.join(" && ")
      }`,
    );
  }

  async #offsetsAt(
    starts: readonly Start[],
    timeOf: (start: Start) => number,
  ): Promise<number[]> {
    if (starts.length === 0) return [];
    const admin = new Admin(this.calls.consumer.cluster);
    const queries = starts.map((start) => ({
      topic: start.topic,
      partition: start.partition,
      timestampMs: timeOf(start),
    }));
    return await this.calls.retrying(async () =>
      (await admin.listOffsets(queries, { isolationLevel: "read_uncommitted" }))
        .map(({ error, value }) => {
          if (error !== null) throw error;
          return value!.offset;
        })
    );
  }

  #noteStart(starts: readonly Start[]): void {
    const { url } = this.store, group = quoted(this.calls.group);
    const moved = starts.find(({ check, unfinished }) =>
      check !== null && unfinished === null
    );
    const begun = starts.find(({ offset, committedOffset, unfinished }) =>
      offset < 0 && committedOffset > 0 && unfinished === null
    );
    const first = moved ?? begun;
    if (first === undefined || this.#hasNotedStart) return;
    this.#hasNotedStart = true;
    const { topic, partition, offset, committedOffset } = first;
    const at = `group ${group} ${
      committedOffset < 0 ? "has no offset" : `is at offset ${committedOffset}`
    } in ${topic}:${partition}`;
    this.context.note(
      first === moved
        ? `note: ${at}; the export continues at offset ${offset}, where ${url} ends`
        : `note: ${at}, so the export to ${url} begins there; a new group would include earlier records`,
    );
  }
}
