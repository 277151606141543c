// The principal on whose behalf brokers write a share group's dead letters: the one that last
// chose the topic or enabled a copy setting. It is stored with the group's settings, where
// no request can read or set it.

import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import type { ClientIdentity } from "../auth/authorizer.ts";

/** The value is the address, a space and the principal. */
const DEAD_LETTER_OWNER = "errors.deadletterqueue.owner";

/** `null` if the settings were chosen without restrictions, or before owners were stored. */
export function ownerOf(
  config: ConfigOverrides | undefined,
): ClientIdentity | null {
  const text = config?.get(DEAD_LETTER_OWNER);
  if (text === undefined) return null;
  const space = text.indexOf(" ");
  return { peerHost: text.slice(0, space), principal: text.slice(space + 1) };
}

export function withOwner(
  config: ConfigOverrides,
  owner: ClientIdentity | null,
): ConfigOverrides {
  const changed = new Map(config);
  if (owner === null) changed.delete(DEAD_LETTER_OWNER);
  else changed.set(DEAD_LETTER_OWNER, `${owner.peerHost} ${owner.principal}`);
  return changed;
}
