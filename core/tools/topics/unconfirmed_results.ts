// Creates and deletes topics for scripts that repeat these calls, such as an application's start script.
//
// Without a quorum, a broker cannot confirm that a topic exists or is missing, and the request
// times out. If the topics were in the wanted state before the request, the command reports
// that instead of the timeout, with a warning.

import type { Admin, ItemResult } from "../../client/admin.ts";
import type {
  CreatedTopic,
  NewTopic,
  TopicListing,
} from "../../client/admin/types.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { nameList } from "../cli/item_errors.ts";
import { hasName } from "../inventory/read_errors.ts";

type Note = (line: string) => void;

/** @param listed The cluster's topics before the request. */
export async function createOrFindTopics(
  admin: Admin,
  topics: readonly NewTopic[],
  listed: readonly TopicListing[],
  note: Note,
  options: { readonly validateOnly?: boolean } = {},
): Promise<CreatedTopic[]> {
  const creating = admin.createTopics(topics, options);
  const names = topics.map(({ name }) => name);
  const topicIds = new Map(listed.map(({ name, topicId }) => [name, topicId]));
  const areListed = names.every((name) => topicIds.has(name));
  if (!areListed || !await hasTimedOut(creating)) return await creating;
  warn(note, `already lists ${nameList(names)}`);
  return names.map((name) => ({
    name,
    topicId: topicIds.get(name)!,
    partitionCount: -1,
    replicationFactor: -1,
    configs: null,
    error: new KafkaError(
      "TOPIC_ALREADY_EXISTS",
      `Topic '${name}' already exists.`,
    ),
  }));
}

export interface DeletionResult extends ItemResult {
  /** Whether the result comes from a broker's own copy of the metadata. */
  readonly isUnconfirmed?: boolean;
}

/** @param described The topics, as a broker described them before the request. */
export async function deleteOrMissTopics(
  admin: Admin,
  described: readonly ItemResult[],
  note: Note,
): Promise<DeletionResult[]> {
  const names = described.map(({ name }) => name);
  const deleting = admin.deleteTopics(names);
  const areMissing = described.every(({ error }) =>
    hasName(error, "UNKNOWN_TOPIC_OR_PARTITION")
  );
  if (!areMissing || !await hasTimedOut(deleting)) return await deleting;
  warn(note, `does not list ${nameList(names)}`);
  return described.map(({ name, error }) => ({
    name,
    error,
    isUnconfirmed: true,
  }));
}

async function hasTimedOut(
  change: Promise<readonly ItemResult[]>,
): Promise<boolean> {
  const errors: unknown[] = await change.then(
    (results) => results.map(({ error }) => error),
    (error) => [error],
  );
  return errors.every((error) => hasName(error, "REQUEST_TIMED_OUT"));
}

function warn(note: Note, finding: string): void {
  note(
    `warning: a broker ${finding}, but the cluster did not confirm that in time; run kq cluster health`,
  );
}
