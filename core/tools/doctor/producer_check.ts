// kq doctor names the topics whose clients create very many producer ids.

import { type Check, type Findings, ofEach } from "./check.ts";
import { type ExaminedCluster, NotAvailableError } from "./examined_cluster.ts";

/** A topic with this many ids on one broker is worth a note. */
const NOTED_COUNT = 100_000;
/** From this share of the limit on, it is a problem. Early expiry keeps a broker above it. */
const LIMIT_SHARE = 0.8;
const BEANS = ["kq:type=ProducerIds", "kq:type=TopicProducerIds,*"];

export const producerCheck: Check = {
  name: "producer-ids",
  ofCluster: (cluster) =>
    ofEach(cluster.brokers, ({ id }) => manyProducerIds(cluster, id)),
};

async function manyProducerIds(
  cluster: ExaminedCluster,
  id: number,
): Promise<Findings> {
  const beans = await cluster.beans(id, ...BEANS);
  const total = beans?.find(({ keys }) => keys.type === "ProducerIds");
  const topic = beans?.find((bean) => bean !== total);
  if (total === undefined) {
    throw new NotAvailableError("only kq brokers report this");
  }
  const { Kept, Limit } = total.attributes;
  const topicCount = Number(topic?.attributes.Kept ?? 0);
  const what = `broker ${id} keeps ${Kept} of at most ${Limit} producer ids` +
    (topic ? `, ${topicCount} of them for topic ${topic.keys.topic}` : "");
  if (Number(Kept) < LIMIT_SHARE * Number(Limit)) {
    return topicCount < NOTED_COUNT ? [] : [{ note: what }];
  }
  return [{
    what,
    why:
      "at the limit, idle ids expire early, and their late retries can be written twice",
    mend:
      "reuse producers in the clients, lower producer.id.expiration.ms, or raise producer.id.max.count",
  }];
}
