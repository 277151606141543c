// Erases records from the named topics, and their copies from the topics that kq has derived from them.
//
//   search the named topics ─► search the derived topics ─► (confirmation) ─► erase the derived topics
//   ─► erase the named topics ─► running applications commit and restore ─► erase what they have written
//
// The derived topics go first, because a repeat after a failure finds them from the named topics again.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { ERASURE_POLL_MS } from "../../client/erasures.ts";
import { isRepartitionTopic } from "../../platform/base/repartition_topics.ts";
import { sleep } from "../../platform/host/host.ts";
import { deniedTopics } from "../access/permissions.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { nameList } from "../cli/item_errors.ts";
import { ExitError } from "../cli/usage_error.ts";
import type { RecordFilter } from "../copy/copy_source.ts";
import type { RecordSearch } from "../registry/record_search.ts";
import { partitionsOf } from "../topics/topic_partitions.ts";
import type { Job } from "../transfer/retries.ts";
import type { Application, Lineage } from "./lineage.ts";
import {
  conditionFilter,
  deadLetterFilter,
  observed,
  Originals,
  type Request,
  StateSelection,
} from "./selections.ts";
import { incomplete, TopicErasure } from "./topic_erasure.ts";
import type { Footprint } from "./footprint.ts";

/** Within this time, a running application has noticed an erasure, and has written out its caches. */
const SETTLE_MS = 3 * ERASURE_POLL_MS;
const REPEATS_MAX = 4;
/** The compacted changelogs in which a join keeps single records. */
const JOIN_BUFFER =
  /(OUTERSHARED-\d+-store|shared-join-store|-Buffer)-changelog$/;
const ALL_OFFSETS = { start: 0, end: Infinity };

/** One topic of an erasure. */
export interface Target {
  readonly erasure: TopicErasure;
  /** The conditions, in a named topic. */
  readonly search: RecordSearch | null;
  /** In a topic that an application writes. */
  readonly state: StateSelection | null;
}

export class Erasure {
  /** In the order of the search: the named topics first. */
  readonly targets: Target[] = [];
  /** The derived topics that this user may not erase. */
  readonly deniedTopics: string[] = [];
  readonly #job: Job;
  readonly #admin: Admin;
  readonly #request: Request;
  readonly #lineage: Lineage;
  readonly #footprint: Footprint;
  readonly #originals = new Originals();

  constructor(
    job: Job,
    admin: Admin,
    request: Request,
    lineage: Lineage,
    footprint: Footprint,
  ) {
    this.#job = job;
    this.#admin = admin;
    this.#request = request;
    this.#lineage = lineage;
    this.#footprint = footprint;
  }

  /**
   * Finds the records, and changes nothing.
   *
   * @throws {ExitError} If they cannot be erased now.
   */
  async search(
    onProgress: (topic: string, share: number) => void,
  ): Promise<void> {
    const { topics, isExcluded } = this.#request;
    const { deadLetters, applications } = this.#lineage;
    const derived = [
      ...deadLetters.keys(),
      ...applications.filter(({ dropsState }) => dropsState)
        .flatMap(({ stateTopics }) => stateTopics),
    ].filter((topic) => !topics.has(topic) && !isExcluded(topic));
    // A named output or changelog needs the footprint of the other named topics.
    const named = [...topics.keys()].sort((a, b) =>
      Number(this.#writerOf(a) !== undefined) -
      Number(this.#writerOf(b) !== undefined)
    );
    for (const topic of [...named, ...derived]) {
      if (!topics.has(topic) && !await this.#mayErase(topic)) {
        this.deniedTopics.push(topic);
        continue;
      }
      const target = await this.#targetOf(topic);
      await target.erasure.search((share) => onProgress(topic, share));
      this.targets.push(target);
    }
  }

  /**
   * Erases what `search` has found, and what running applications still write of it.
   *
   * @returns The number of records in each topic, and the brokers with a replica.
   */
  async erase(): Promise<
    { counts: Map<string, number>; brokerIds: Set<number> }
  > {
    const counts = new Map<string, number>(), brokerIds = new Set<number>();
    const erase = async (erasure: TopicErasure): Promise<void> => {
      const { topic, matchCount } = erasure;
      const ids = await erasure.erase().catch((error) => {
        throw counts.size === 0 ? error : incomplete(error);
      });
      for (const id of ids) brokerIds.add(id);
      counts.set(topic, (counts.get(topic) ?? 0) + matchCount);
    };
    for (const { erasure } of this.targets.toReversed()) await erase(erasure);
    const isRunning = this.#lineage.applications
      .some(({ dropsState, isRunning }) => dropsState && isRunning);
    let hasErased = counts.values().some((count) => count > 0);
    let written = this.targets.filter(({ state }) => state !== null)
      .map((target) => ({ ...target, isAccepted: target.state!.isDoubtful }));
    for (let round = 0; isRunning && hasErased; round++) {
      await sleep(this.#job.clock, SETTLE_MS);
      written = written.map((each) => ({
        ...each,
        erasure: each.erasure.ofLaterRecords(),
      }));
      const found: TopicErasure[] = [];
      for (const { erasure, state, isAccepted } of written) {
        await erasure.search(() => {}).catch((error) => {
          throw incomplete(error);
        });
        if (erasure.matchCount > 0 && (isAccepted || !state!.isDoubtful)) {
          found.push(erasure);
        }
      }
      hasErased = found.length > 0;
      if (hasErased && round === REPEATS_MAX) {
        throw new ExitError(
          ExitCode.FAILED,
          `the erasure is incomplete: ${
            nameList(found.map(({ topic }) => topic))
          } keeps getting matching records; stop their producer, and repeat the command`,
        );
      }
      for (const erasure of found) await erase(erasure);
    }
    return { counts, brokerIds };
  }

  async #targetOf(topic: string): Promise<Target> {
    const request = this.#request, footprint = this.#footprint;
    const { deadLetters, applications } = this.#lineage;
    const named = request.topics.get(topic);
    const writer = this.#writerOf(topic), sources = deadLetters.get(topic);
    // Offsets and partitions are those of the named topic, not of its inputs.
    const state = writer === undefined ||
        named !== undefined && request.identity === null &&
          request.grep === null
      ? null
      : new StateSelection(request, footprint, {
        isNamed: named !== undefined,
        isTable: await this.#isTable(topic),
        mayBeRekeyed: writer.stateTopics.some(isRepartitionTopic) ||
          writer.inputs.some((input) =>
            !request.topics.has(input) || this.#writerOf(input) !== undefined
          ),
      });
    // An application may have given its topic other keys, which `state` compares in their own forms.
    const search = named === undefined
      ? null
      : request.newSearch(state === null || !request.identity?.isKey);
    const filters = [
      state?.filter,
      search === null && sources !== undefined &&
      deadLetterFilter(request, sources, this.#originals),
      search !== null && conditionFilter(request, search),
    ].filter((filter) => typeof filter === "function");
    const hasLetters = deadLetters.values().some((each) => each.has(topic));
    const isInput = state === null &&
      applications.some(({ inputs }) => inputs.includes(topic));
    const filter: RecordFilter = filters.length === 1
      ? filters[0]
      : (record) => filters[0](record) || filters[1](record);
    const erasure = new TopicErasure(this.#job, this.#admin, topic, {
      partitions: named ??
        (await partitionsOf(this.#admin, [{ topic, partitions: null }]))
          .map(({ partition }) => partition),
      offsets: named === undefined ? ALL_OFFSETS : request.offsets,
      filter: !hasLetters && !isInput ? filter : observed(filter, (record) => {
        if (hasLetters) this.#originals.add(record);
        if (isInput) footprint.add(record);
      }),
    });
    return { erasure, search, state };
  }

  #writerOf(topic: string): Application | undefined {
    return this.#lineage.applications.find(({ stateTopics, outputs }) =>
      stateTopics.includes(topic) || outputs.includes(topic)
    );
  }

  /** Without DescribeConfigs, a topic counts as a table, in which fewer records match. */
  async #isTable(topic: string): Promise<boolean> {
    if (isRepartitionTopic(topic) || JOIN_BUFFER.test(topic)) return false;
    const [{ entries }] = await this.#admin.describeConfigs(
      [{ type: ConfigResourceType.topic, name: topic }],
      { keys: ["cleanup.policy"] },
    );
    return entries[0]?.value !== "delete";
  }

  async #mayErase(topic: string): Promise<boolean> {
    const denied = await Promise.all([
      deniedTopics(this.#admin, "Read", [topic]),
      deniedTopics(this.#admin, "Delete", [topic]),
    ]);
    return denied.every(({ size }) => size === 0);
  }
}
