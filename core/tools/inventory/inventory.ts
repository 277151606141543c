// The kinds of state that a cluster holds for its users, and how each is read.
//
// Export, backup and mirror each have a `PerKind` table. A kind that is added here does not
// compile until all of them say what they do with it.

import {
  type Described,
  type PartitionRange,
  readAllTopics,
  readRanges,
} from "./topics.ts";
import {
  ALL_GROUPS,
  type DescribedGroup,
  type GroupChoice,
  type GroupOffset,
  readConfiguredGroups,
  readOffsets,
} from "./groups.ts";
import type {
  AclEntry,
  QuotaDescription,
} from "../../client/admin/acls_and_quotas.ts";
import type { ScramUser } from "../../client/admin/types.ts";
import {
  SCHEMAS_TOPIC,
  type SchemaVersion,
} from "../../processing/schemas/registry/registry.ts";
import type { Admin } from "../../client/admin.ts";
import { readAcls } from "../access/acls.ts";
import { ifSupported } from "./read_errors.ts";
import { RegistryState } from "../../processing/schemas/registry/registry_state.ts";
import { refresh } from "../../client/topic_lookups.ts";
import { recordsOfTopic } from "../../client/batches/fetch_batches.ts";

export interface Inventory {
  readonly topics: readonly Described[];
  /** The offset ranges of the partitions. */
  readonly records: readonly PartitionRange[];
  /** The positions of consumer groups and share groups. */
  readonly offsets: readonly GroupOffset[];
  /** The settings of groups. */
  readonly groups: readonly DescribedGroup[];
  readonly acls: readonly AclEntry[];
  readonly users: readonly ScramUser[];
  readonly quotas: readonly QuotaDescription[];
  readonly schemas: readonly SchemaVersion[];
}

export type Kind = keyof Inventory;
export type PerKind<T> = { readonly [K in Kind]: T };

/** The topics and groups to read. */
export interface Selection extends GroupChoice {
  readonly choosesTopic: (topic: string) => boolean;
}

export const EVERYTHING: Selection = {
  ...ALL_GROUPS,
  choosesTopic: () => true,
};

interface KindRow<K extends Kind> {
  /** In messages. */
  readonly label: string;
  /** The permissions for reading it. */
  readonly needs: string;
  readonly read: (admin: Admin, selection: Selection) => Promise<Inventory[K]>;
}

export const KINDS: { readonly [K in Kind]: KindRow<K> } = {
  topics: {
    label: "topics",
    needs: "DescribeConfigs on the topics",
    read: (admin, { choosesTopic }) => readAllTopics(admin, choosesTopic),
  },
  records: {
    label: "offset ranges",
    needs: "Describe on the topics",
    read: (admin, { choosesTopic }) => readRanges(admin, choosesTopic),
  },
  offsets: {
    label: "group offsets",
    needs: "Describe on the groups",
    read: readOffsets,
  },
  groups: {
    label: "group settings",
    needs: "DescribeConfigs on the cluster and on the groups",
    read: readConfiguredGroups,
  },
  acls: {
    label: "ACLs",
    needs: "Describe on the cluster",
    read: (admin) => readAcls(admin),
  },
  users: {
    label: "users",
    needs: "Describe on the cluster",
    read: (admin) => admin.listUsers(),
  },
  quotas: {
    label: "quotas",
    needs: "DescribeConfigs on the cluster",
    read: (admin) => admin.describeQuotas(),
  },
  schemas: {
    label: "schemas",
    needs: `Read on ${SCHEMAS_TOPIC}`,
    read: async (admin) => (await readRegistry(admin)).versions(null),
  },
};

/** One kind of a cluster's state; `null` if the cluster cannot have that kind. */
export function readKind<K extends Kind>(
  admin: Admin,
  kind: K,
  selection: Selection = EVERYTHING,
): Promise<Inventory[K] | null> {
  return ifSupported(KINDS[kind].read(admin, selection));
}

/** The registry in a cluster's `_schemas`; empty if the user sees no such topic. */
export async function readRegistry(admin: Admin): Promise<RegistryState> {
  const state = new RegistryState();
  // Naming the topic could create it on an old broker.
  await refresh(admin, null);
  for await (const { key, value } of recordsOfTopic(admin, SCHEMAS_TOPIC)) {
    state.apply(key, value);
  }
  return state;
}
