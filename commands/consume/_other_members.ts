// Tells an application's consumers from other runs of `kq consume`, possibly killed ones.
//
// A command has the client id `kq`, unless its client file sets another. The application that owns
// the file has that id too, so such a command also marks its subscription. Sticky assignors and the
// KIP-848 protocol have no place for the mark; their members count as an application's.

import type { Admin } from "../../core/client/admin.ts";
import { decodeSubscription } from "../../core/client/group/consumer_protocol.ts";
import { bytesEqual, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { DecodeError } from "../../core/platform/wire/reader.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";

const DEFAULT_CLIENT_ID = "kq";
const MARK = encodeUtf8("kq consume");

/** A group shows its subscriptions only between rebalances. */
const REBALANCE_POLL_MS = 500;
const REBALANCE_POLLS_MAX = 20;

/** The user data for the subscription of a command with these settings. */
export function subscriptionMark(
  config: ReadonlyMap<string, string>,
): Uint8Array | undefined {
  return config.get("client.id") === DEFAULT_CLIENT_ID ? undefined : MARK;
}

/** Whether another program than `kq consume` has members in the group. */
export async function hasOtherMembers(
  admin: Admin,
  group: string,
): Promise<boolean> {
  const [{ error, value }] = await admin.describeGroups([group]);
  if (hasName(error, "GROUP_ID_NOT_FOUND")) return false;
  if (error !== null) throw error;
  if (value!.members.every(hasDefaultId)) return false;
  if (value!.type !== "classic") return true;
  for (let poll = 0; poll < REBALANCE_POLLS_MAX; poll++) {
    const { state, members } = await admin.describeMembers(group);
    if (!state.endsWith("Rebalance")) {
      return !members.every((member) =>
        hasDefaultId(member) || isMarked(member.subscription)
      );
    }
    await sleep(admin.cluster.host.clock, REBALANCE_POLL_MS);
  }
  return true;
}

function hasDefaultId({ clientId }: { readonly clientId: string }): boolean {
  return clientId === DEFAULT_CLIENT_ID;
}

function isMarked(subscription: Uint8Array): boolean {
  try {
    const { userData } = decodeSubscription(subscription);
    return userData !== null && bytesEqual(userData, MARK);
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}
