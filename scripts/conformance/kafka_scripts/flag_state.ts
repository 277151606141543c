// The state in which each pair of action and flag starts: topics t and u, consumer groups g and
// h, share groups s and r, two ACLs, and storage that is not formatted.

import { existsSync, rmSync } from "node:fs";
import {
  type Admin,
  ConfigResourceType,
  ConfigSource,
} from "../../../core/client/admin.ts";
import { throwFirst } from "../../../core/client/results.ts";
import {
  operations,
  patternTypes,
  permissions,
  resourceTypes,
} from "../../../core/platform/security/acl/rule.ts";
import { groupPositions } from "../../../core/tools/groups/group_positions.ts";

const TOPICS = ["t", "u"];
const BROKER = { type: ConfigResourceType.broker, name: "1" };
const ANY = 1;
const ALL_ACLS = {
  resourceTypeFilter: ANY,
  resourceNameFilter: null,
  patternTypeFilter: ANY,
  principalFilter: null,
  hostFilter: null,
  operation: ANY,
  permissionType: ANY,
};

async function groupNames(admin: Admin): Promise<string[]> {
  return (await admin.listGroups()).map(({ group }) => group);
}

/** What the scripts can change, as sorted lines. */
export async function readState(
  admin: Admin,
  directory: string,
): Promise<string> {
  const topics = await admin.listTopics();
  const configs = await admin.describeConfigs([
    BROKER,
    ...topics.map(({ name }) => ({ type: ConfigResourceType.topic, name })),
  ]);
  const groups = await groupNames(admin);
  return [
    ...topics.map(({ name, partitionCount }) =>
      `topic ${name} ${partitionCount}`
    ),
    ...configs.flatMap(({ resource, entries }) =>
      entries.filter(({ source, value }) =>
        value &&
        (source === ConfigSource.dynamicTopic ||
          source === ConfigSource.dynamicBroker)
      )
        .map(({ name, value }) => `config ${resource.name} ${name}=${value}`)
    ),
    ...(await groupPositions(admin, groups)).map(({ group, value }) =>
      `group ${group} ${
        value?.map(({ topic, offset }) => `${topic}@${offset}`).sort()
      }`
    ),
    ...(await admin.describeAcls(ALL_ACLS)).map((entry) =>
      `acl ${Object.values(entry)}`
    ),
    `formatted ${existsSync(`${directory}/storage/meta.properties`)}`,
  ].sort().join("\n");
}

export async function resetState(
  admin: Admin,
  directory: string,
): Promise<void> {
  rmSync(`${directory}/storage`, { recursive: true, force: true });
  throwFirst(await admin.deleteGroups(await groupNames(admin)));
  throwFirst(
    await admin.deleteTopics(
      (await admin.listTopics()).map(({ name }) => name),
    ),
  );
  throwFirst(
    await admin.createTopics(
      TOPICS.map((name) => ({
        name,
        partitionCount: 1,
        configs: { "retention.ms": "86400000" },
      })),
    ),
  );
  const [{ entries }] = await admin.describeConfigs([BROKER]);
  throwFirst(
    await admin.incrementalAlterConfigs([{
      resource: BROKER,
      changes: entries.filter(({ source }) =>
        source === ConfigSource.dynamicBroker
      ).map(({ name }) => ({ name, operation: "delete", value: null })),
    }]),
  );
  const offsets = TOPICS.map((topic) => ({ topic, partition: 0, offset: 5 }));
  for (const group of ["g", "h"]) {
    throwFirst(await admin.alterGroupOffsets(group, offsets));
  }
  for (const group of ["s", "r"]) {
    throwFirst(await admin.alterShareGroupOffsets(group, offsets));
  }
  await admin.deleteAcls(ALL_ACLS);
  await admin.createAcls([operations.All, operations.Read].map((operation) => ({
    resourceType: resourceTypes.Topic,
    resourceName: "t",
    resourcePatternType: patternTypes.Literal,
    principal: "User:a",
    host: "*",
    operation,
    permissionType: permissions.Allow,
  })));
}
