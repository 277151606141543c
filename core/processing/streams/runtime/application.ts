// An application as seen from the cluster: its internal topics, and its instances and
// their tasks, from their group metadata.
//
// Source: Apache Kafka 3.9.1, StreamsResetter (which topics are the application's own).

import type { Admin } from "../../../client/admin.ts";
import type { RawMember } from "../../../client/admin/members.ts";
import {
  decodeSubscription,
  decodeWholeAssignment,
} from "../../../client/group/consumer_protocol.ts";
import { DecodeError } from "../../../platform/wire/reader.ts";
import {
  decodeInstanceInfo,
  decodeTaskAssignment,
  type InstanceInfo,
  type TaskAssignment,
} from "./assignment/group_messages.ts";
import { comparePlaces } from "./assignment/member_shares.ts";
import type { Place } from "./work_plan.ts";

const OWN_TOPIC =
  /-(changelog|repartition|subscription-registration(-\w+)?-topic|subscription-response(-\w+)?-topic)$/;
const FOREIGN_KEY_TOPIC =
  /^KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic$/;

/** Whether a topic is an internal topic of the application. */
export function isTopicOf(applicationId: string, topic: string): boolean {
  const prefix = `${applicationId}-`;
  return topic.startsWith(prefix) &&
    (OWN_TOPIC.test(topic.slice(prefix.length)) ||
      FOREIGN_KEY_TOPIC.test(topic.slice(prefix.length)));
}

/** A member of the application's group. */
export interface ApplicationMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  /** `null` if the member does not belong to a stream application. */
  readonly info: InstanceInfo | null;
  readonly assignment: TaskAssignment | null;
  /** Its partitions, in the order of the tasks in the assignment. */
  readonly partitions: readonly Place[];
}

interface ApplicationStatus {
  /** The group's state, as Kafka spells it. */
  readonly state: string;
  readonly members: readonly ApplicationMember[];
}

/** @throws {KafkaError} If the group coordinator does not report it. */
export async function applicationStatus(
  admin: Admin,
  applicationId: string,
): Promise<ApplicationStatus> {
  const { state, members } = await admin.describeMembers(applicationId);
  return { state, members: members.map(applicationMember) };
}

function applicationMember(
  { subscription, assignment, ...member }: RawMember,
): ApplicationMember {
  const given = orNull(() => decodeWholeAssignment(assignment));
  return {
    ...member,
    info: orNull(() => {
      const { userData } = decodeSubscription(subscription);
      return userData && decodeInstanceInfo(userData);
    }),
    assignment: orNull(() =>
      given?.userData ? decodeTaskAssignment(given.userData) : null
    ),
    partitions: (given?.partitions ?? []).sort(comparePlaces),
  };
}

/** Members of other programs send other metadata. */
function orNull<T>(decode: () => T): T | null {
  try {
    return decode();
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}
