// Erases records from the named topics, and their copies from the topics that kq has derived from them.
//
//   search the named topics ─► search the derived topics ─► (confirmation) ─► erase the derived topics
//   ─► erase the named topics ─► running applications commit and restore ─► erase what they have written
//
// The derived topics go first, because a repeat after a failure finds them from the named topics again.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { ERASURE_POLL_MS } from "../../client/erasures.ts";
import { counted } from "../../platform/base/counted.ts";
import { isRepartitionTopic } from "../../platform/base/repartition_topics.ts";
import { sleep } from "../../platform/host/host.ts";
import { deniedTopics } from "../access/permissions.ts";
import { ExitCode } from "../cli/exit_code.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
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
import { type Footprint, isNumeric } from "./footprint.ts";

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
  readonly isNamed: boolean;
  /** The conditions, in a named topic. */
  readonly search: RecordSearch | null;
  /** The conditions, unless a record that they cannot compare may be left. */
  readonly strictSearch: RecordSearch | null;
  /** In a topic that an application writes. */
  readonly state: StateSelection | null;
}

export class Erasure {
  /** In the order of the search: a topic comes before those that are derived from it. */
  readonly targets: Target[] = [];
  /** The derived topics that this user may not erase. */
  readonly deniedTopics: string[] = [];
  readonly #job: Job;
  readonly #admin: Admin;
  readonly #request: Request;
  readonly #lineage: Lineage;
  readonly #footprint: Footprint;
  readonly #originals = new Originals();
  /** Whether the footprint has all selected records. */
  #hasAllSelected = false;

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

  /** The output topics that the request neither names nor excludes. */
  get leftOutputs(): string[] {
    const { topics, isExcluded } = this.#request;
    const outputs = this.#lineage.applications.flatMap(({ outputs }) =>
      outputs
    );
    return [...new Set(outputs)].filter((topic) =>
      !topics.has(topic) && !isExcluded(topic)
    );
  }

  /** Whether a later run could not recognize the customer in `leftOutputs`, without the records that this one erases. */
  get losesOutputs(): boolean {
    const { identity } = this.#request;
    return identity !== null &&
      (isNumeric(identity.text) || this.#footprint.hasEncodedValues) &&
      this.leftOutputs.length > 0 &&
      this.targets.some(({ erasure, state }) =>
        state === null && erasure.matchCount > 0
      );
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
    const named = [...topics.keys()].filter((topic) =>
      this.#writerOf(topic) === undefined || !isExcluded(topic)
    );
    const searchAll = async (names: readonly string[]): Promise<void> => {
      for (const topic of names) {
        if (!topics.has(topic) && !await this.#mayErase(topic)) {
          this.deniedTopics.push(topic);
          continue;
        }
        const target = await this.#targetOf(topic);
        await searchTarget(target, (share) => onProgress(topic, share));
        this.targets.push(target);
      }
    };
    // The topics that applications write need the footprint of the other topics.
    const { sources = [], written = [] } = Object.groupBy(
      new Set([...named, ...derived]),
      (topic) => this.#writerOf(topic) === undefined ? "sources" : "written",
    );
    await searchAll(sources);
    if (!this.#footprint.privateTexts.isEmpty) {
      // A second pass drops the texts that other records have too.
      this.#hasAllSelected = true;
      for (const target of this.targets) {
        const { topic } = target.erasure;
        if (!this.#isInput(topic)) continue;
        await searchTarget(target, (share) => onProgress(topic, share));
      }
    }
    await searchAll(written);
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
      for (const target of written) {
        const { erasure, state, isAccepted } = target;
        await searchTarget(target, () => {}).catch((error) => {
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
    const { deadLetters } = this.#lineage;
    const named = request.topics.get(topic);
    const writer = this.#writerOf(topic), sources = deadLetters.get(topic);
    // Offsets and partitions are those of the named topic, not of its inputs.
    const state = writer === undefined ||
        named !== undefined && request.identity === null &&
          request.grep === null
      ? null
      : new StateSelection(request, footprint, {
        isNamed: named !== undefined,
        hasNamedInput: request.topics.keys().some((each) =>
          this.#writerOf(each) === undefined
        ),
        isTable: await this.#isTable(topic),
        mayBeRekeyed: writer.stateTopics.some(isRepartitionTopic) ||
          writer.inputs.some((input) =>
            !request.topics.has(input) || this.#writerOf(input) !== undefined ||
            !footprint.isKeyIn(input)
          ),
      });
    // An application may have given its topic other keys, which `state` compares in their own forms.
    const isByKey = state !== null && request.identity?.isKey === true;
    const search = named === undefined || isByKey && state.isAmbiguous
      ? null
      : request.newSearch();
    const letterSearch = named === undefined && sources !== undefined
      ? request.newSearch()
      : null;
    const filters = [
      state?.filter,
      letterSearch !== null &&
      deadLetterFilter(request, letterSearch, sources!, this.#originals),
      search !== null && conditionFilter(request, search),
    ].filter((filter) => typeof filter === "function");
    const hasLetters = deadLetters.values().some((each) => each.has(topic));
    const isInput = state === null && this.#isInput(topic);
    const filter: RecordFilter = filters.length === 1
      ? filters[0]
      : (record) => filters[0](record) || filters[1](record);
    const erasure = new TopicErasure(this.#job, this.#admin, topic, {
      partitions: named ??
        (await partitionsOf(this.#admin, [{ topic, partitions: null }]))
          .map(({ partition }) => partition),
      offsets: named === undefined ? ALL_OFFSETS : request.offsets,
      filter: !hasLetters && !isInput
        ? filter
        : observed(filter, (record, isMatch) => {
          if (hasLetters && isMatch) this.#originals.add(record);
          if (isInput) return this.#addInput(record, isMatch);
        }),
    });
    const strictSearch = letterSearch ?? (isByKey ? null : search);
    return {
      erasure,
      isNamed: named !== undefined,
      search,
      strictSearch,
      state,
    };
  }

  #addInput(
    record: PrintedRecord,
    isMatch: boolean,
  ): Promise<void> | undefined {
    const footprint = this.#footprint;
    if (this.#hasAllSelected) {
      if (!isMatch) footprint.privateTexts.dropTextsOf(record.value);
    } else if (isMatch) {
      return this.#request.decodedValue(record)
        .then((json) => footprint.add(record, json));
    } else footprint.addOther(record);
  }

  #isInput(topic: string): boolean {
    return this.#lineage.applications.some(({ inputs }) =>
      inputs.includes(topic)
    );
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

/** @throws {ExitError} If the conditions could not be compared with every record. */
async function searchTarget(
  { erasure, strictSearch, state }: Target,
  onProgress: (share: number) => void,
): Promise<void> {
  await erasure.search(onProgress);
  if (strictSearch?.firstUnread !== undefined) {
    throw new ExitError(
      ExitCode.FAILED,
      `could not search ${
        counted(strictSearch.unreadCount, "record")
      } of ${erasure.topic}; ${strictSearch.firstUnread}`,
    );
  }
  if (state?.ruleOutKey()) await erasure.search(onProgress);
}
