// The topics that the members of a consumer group subscribe to, if their metadata is in
// Kafka's consumer format. Member metadata is opaque, so in any other format the topics
// are unknown.
//
//   version: int16; topics: int32 count, strings; more, by version
//
// Source: Kafka's ConsumerProtocolSubscription.

import { DecodeError, Reader } from "../../../platform/wire/reader.ts";
import type { ClassicMember } from "./classic_member.ts";

/** Protocol type of groups whose members read topics. */
export const CONSUMER_PROTOCOL_TYPE = "consumer";

/** The fields of a group that are read here. */
interface SubscribingGroup {
  readonly protocolType: string;
  readonly protocolName: string | null;
  readonly members: ReadonlyMap<string, ClassicMember>;
}

/** Topics of all members; `null` if that is not known. */
export function subscribedTopics(
  group: SubscribingGroup,
): ReadonlySet<string> | null {
  if (group.protocolType !== CONSUMER_PROTOCOL_TYPE) return null;
  const topics = new Set<string>();
  try {
    for (const member of group.members.values()) {
      const name = group.protocolName ?? member.protocols[0]?.name ?? null;
      addTopics(member.metadataFor(name), topics);
    }
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
  return topics;
}

function addTopics(metadata: Uint8Array, topics: Set<string>): void {
  const reader = new Reader(metadata);
  reader.int16();
  const count = reader.int32();
  if (count < 0) throw new DecodeError("topics are null", reader.position);
  for (let i = 0; i < count; i++) topics.add(reader.utf8(reader.int16()));
}
