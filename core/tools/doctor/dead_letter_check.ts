// The kq doctor check for share groups whose dead letters cannot be written.

import { ConfigResourceType } from "../../client/admin.ts";
import { isUnsupported } from "../../client/client_error.ts";
import { commandOn, type Findings, ofEach } from "./check.ts";
import type { ExaminedCluster } from "./examined_cluster.ts";

const TOPIC_NAME = "errors.deadletterqueue.topic.name";
const ENABLE = "errors.deadletterqueue.group.enable";

export async function deadLetterFindings(
  cluster: ExaminedCluster,
): Promise<Findings> {
  const { admin } = cluster;
  const groups = await admin.listConfigResources([ConfigResourceType.group])
    .catch((error) => {
      // Such a broker has no dead-letter topics either.
      if (isUnsupported(error)) return [];
      throw error;
    });
  const described = await admin.describeConfigs(groups, { keys: [TOPIC_NAME] });
  return await ofEach(described, async ({ resource, error, entries }) => {
    if (error !== null) throw error;
    const topic = entries.find(({ name }) => name === TOPIC_NAME)?.value;
    const problem = topic ? await problemOf(cluster, topic) : null;
    return problem === null ? [] : [{
      what: `the dead-letter topic ${JSON.stringify(topic)} of group ${
        JSON.stringify(resource.name)
      } ${problem.what}`,
      why: "the group's rejected and exhausted records cannot be written to it",
      mend: problem.mend,
    }];
  });
}

async function problemOf(cluster: ExaminedCluster, topic: string) {
  const broker = await cluster.brokerTexts(cluster.brokers[0].id);
  const prefix = broker.get("errors.deadletterqueue.topic.name.prefix") ?? "";
  if (!topic.startsWith(prefix)) {
    return {
      what: `does not start with ${JSON.stringify(prefix)}`,
      mend: `set the group's ${TOPIC_NAME} to a name with that prefix`,
    };
  }
  if (!cluster.topics.some(({ name }) => name === topic)) {
    return broker.get("errors.deadletterqueue.auto.create.topics.enable") ===
        "true"
      ? null
      : {
        what: "does not exist",
        mend: commandOn(`kq topic create --config ${ENABLE}=true`, topic),
      };
  }
  return (await cluster.topicTexts(topic)).get(ENABLE) === "true" ? null : {
    what: `does not have ${ENABLE}=true`,
    mend: `${commandOn("kq config set topic", topic)} ${ENABLE}=true`,
  };
}
