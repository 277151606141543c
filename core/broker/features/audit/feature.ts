// The audit log: every request that changes the cluster is logged with its principal and
// result. With `audit.topic.enable`, all audit events are also written to a topic.

import type { BrokerFeature } from "../../api/feature.ts";
import { AuditTopic } from "./audit_topic.ts";
import { audited } from "./audited_api.ts";
import { recordWriters } from "./topic_writers.ts";

export const auditFeature: BrokerFeature = {
  start: ({ broker }) => {
    const topic = broker.config["audit.topic.enable"]
      ? new AuditTopic(broker)
      : null;
    broker.log.onAudit = topic && ((event) => topic.add(event));
    return {
      appendCheck: recordWriters(broker.logger),
      wrapApis: (apis) => apis.map(audited),
      stop: () => topic?.stop(),
    };
  },
};
