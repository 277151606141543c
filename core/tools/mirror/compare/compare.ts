// Compares the inventories of a flow's two clusters, whatever the mirror chose to copy.

import type { Comparison, Item } from "./item.ts";
import { type Kind, KINDS, type PerKind } from "../../inventory/inventory.ts";
import { compareTopics } from "./topics.ts";
import { compareRanges } from "./ranges.ts";
import {
  compareGroupSettings,
  compareOffsets,
  copiesOffsets,
} from "./groups.ts";
import { compareAcls, compareQuotas, compareUsers } from "./access.ts";
import { compareSchemas } from "./schemas.ts";
import { isDenied } from "../../inventory/read_errors.ts";
import { asError } from "../../../client/client_error.ts";
import { copiesAccess, copiesAllAccess } from "../access.ts";
import { copiesGroupSettings } from "../group_settings.ts";

interface Comparer {
  readonly compare: (comparison: Comparison) => Promise<Item[]>;
  /** Whether it also runs if the user names topics. */
  readonly isPerTopic?: true;
  /** Whether the flow is set to copy the kind; always, if omitted. */
  readonly isCopied?: (comparison: Comparison) => boolean;
}

const COMPARERS: PerKind<Comparer> = {
  topics: { compare: compareTopics, isPerTopic: true },
  records: { compare: compareRanges, isPerTopic: true },
  offsets: { compare: compareOffsets, isPerTopic: true },
  groups: {
    compare: compareGroupSettings,
    isCopied: ({ flow }) => copiesGroupSettings(flow),
  },
  acls: { compare: compareAcls, isCopied: copiesAccess },
  users: { compare: compareUsers, isCopied: copiesAllAccess },
  quotas: { compare: compareQuotas, isCopied: copiesAllAccess },
  schemas: { compare: compareSchemas, isPerTopic: true },
};

/** A kind that cannot be read becomes an item that is `not compared`. */
export async function compareClusters(comparison: Comparison): Promise<Item[]> {
  const kinds = (Object.keys(COMPARERS) as Kind[]).filter((kind) =>
    !comparison.isNarrowed || COMPARERS[kind].isPerTopic
  );
  const items = await Promise.all(
    kinds.map((kind) =>
      COMPARERS[kind].compare(comparison).catch((error): Item => ({
        kind: KINDS[kind].label,
        name: "*",
        status: "not compared",
        isHidden: isDenied(error),
        isWarning: COMPARERS[kind].isCopied?.(comparison) === false ||
          // Permissions on the topics and groups are enough to check a mirror of those.
          (isDenied(error) && kind !== "records" &&
            !(kind === "offsets" && copiesOffsets(comparison)) &&
            !copiesAllAccess(comparison)),
        detail: isDenied(error)
          ? `this user is not authorized: it needs ${KINDS[kind].needs}`
          : asError(error).message,
      }))
    ),
  );
  return items.flat();
}
