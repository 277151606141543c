// Fences the other writers of a mirror topic with translated offsets.
//
// A shard has one transactional id, and one more for each guest. A writer gets its producer epoch,
// adds its id to the topic's entries in the state store, and fences every other id that it finds
// there. If two writers start at the same time, at least one of them sees and fences the other.

import type { Flow } from "../flows.ts";
import type { FlowClients } from "../clients.ts";
import type { Entry, StateStore } from "../state_store.ts";
import { subjectOf } from "../offsets/offset_map.ts";
import { StaleState } from "../topic_errors.ts";
import { BatchWriter } from "./batch_writer.ts";

export function transactionalIdOf(
  flow: Flow,
  store: StateStore,
  guest?: string,
): string {
  const id = `${flow.names.group}.${store.place.partition}`;
  return guest === undefined ? id : `${id}.${guest}`;
}

function writersOf(flow: Flow, store: StateStore, topic: string): string[] {
  const ids = [...store.slots(`writers ${topic}`).keys()];
  // Releases up to 0.10.0 write with the shard's id, and do not record it.
  const isUnrecorded = ids.length === 0 &&
    store.slots(subjectOf({ topic, partition: 0 })).size > 0;
  return isUnrecorded ? [transactionalIdOf(flow, store)] : ids;
}

/**
 * Fences the topics' writers, and reads all that they have committed.
 * @param entries Written first, so that every later writer sees them.
 */
async function fence(
  { target, flow }: FlowClients,
  store: StateStore,
  topics: readonly string[],
  ownId: string,
  entries: readonly Entry[],
): Promise<void> {
  const fenceKnown = async (): Promise<number> => {
    const ids = new Set(
      topics.flatMap((topic) => writersOf(flow, store, topic)),
    );
    ids.delete(ownId);
    for (const id of ids) await new BatchWriter(target, id).initTransactions();
    return ids.size;
  };
  await store.write(entries);
  // The open transaction of a dead writer would block the read.
  await fenceKnown();
  await store.readAll();
  if (await fenceKnown() > 0) await store.readAll();
}

/** Ends all writes to topics that are closed. */
export async function fenceWriters(
  clients: FlowClients,
  store: StateStore,
  topics: readonly string[],
): Promise<void> {
  const id = transactionalIdOf(clients.flow, store);
  await new BatchWriter(clients.target, id).initTransactions();
  await fence(clients, store, topics, id, []);
}

/**
 * Makes `ownId`, which has its producer epoch, the only writer of the topics.
 * @returns The deletions of the other ids. They belong in a transaction, so that a fenced writer deletes none.
 */
export async function becomeWriter(
  clients: FlowClients,
  store: StateStore,
  topics: readonly string[],
  ownId: string,
): Promise<Entry[]> {
  const idsOf = (topic: string): string[] =>
    writersOf(clients.flow, store, topic);
  await store.read();
  await fence(
    clients,
    store,
    topics,
    ownId,
    topics.flatMap((topic) =>
      [...new Set([...idsOf(topic), ownId])].map((
        id,
      ): Entry => [`writers ${topic}#${id}`, "true"])
    ),
  );
  if (!topics.every((topic) => idsOf(topic).includes(ownId))) {
    throw new StaleState("another process has taken over");
  }
  return topics.flatMap((topic) =>
    idsOf(topic).filter((id) => id !== ownId).map((
      id,
    ): Entry => [`writers ${topic}#${id}`, null])
  );
}
