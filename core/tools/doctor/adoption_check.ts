// The check of kq doctor that says what a start would do with the data of a node.

import {
  describeImage,
  inspectNode,
} from "../../broker/adoption/inspect_node.ts";
import { adoptionChanges } from "../../broker/adoption/changes.ts";
import { type LocalNode, localNode } from "../../broker/adoption/local_node.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import { readMarker } from "../../log/directories/adoption_marker.ts";
import { readCleanShutdown } from "../../log/log_recovery/clean_shutdown.ts";
import {
  METADATA_VERSION,
  releaseOf,
} from "../../log/metadata_log/feature_levels.ts";
import type { Check, ExaminedFile, Findings } from "./check.ts";
import { examineZookeeperData } from "./zookeeper_data.ts";

export const adoptionCheck: Check = {
  name: "adoption",
  ofFile: (file) => {
    const node = localNode(file.config);
    return node === null ? examineZookeeperData(file) : findingsOf(file, node);
  },
};

function findingsOf({ host, texts }: ExaminedFile, node: LocalNode): Findings {
  const { disk } = host;
  if (readMarker(disk, node.metadataDirectory)?.state === "exporting") {
    return [{
      what: "an export to Apache Kafka was interrupted",
      why: "neither kq nor Kafka starts on this node",
      mend: "run kq kraft export again",
    }];
  }
  const data = inspectNode(disk, node);
  if (data === null) return [];
  const { clusterId, log, problems, warnings } = data;
  if (problems.length > 0) {
    return problems.map(({ what, fix }) => ({
      what,
      why: `kq does not adopt KRaft cluster ${clusterId}`,
      mend: fix,
    }));
  }
  const level = log?.image.features.get(METADATA_VERSION) ?? 0;
  const content = log === null
    ? "from the other voters"
    : `(metadata of Kafka ${releaseOf(level)}) with ${describeImage(log)}`;
  const voterCount = log?.voters?.length ?? node.voterCount;
  const isUnclean = node.settings.isBroker &&
    dataDirectories(node.config).some((path) => !readCleanShutdown(disk, path));
  const changes = log && adoptionChanges(host, node, texts, log.image);
  const notes = [
    `kq will adopt KRaft cluster ${clusterId} ${content}; Kafka then starts on this node only after kq kraft export`,
    ...voterCount === 1 ? [] : [
      `the adoption waits until ${
        Math.floor(voterCount / 2) + 1
      } of the ${voterCount} voters run kq`,
    ],
    ...isUnclean
      ? [
        "Kafka is still running or did not shut down cleanly; stop it with SIGTERM, or kq has to recover the logs",
      ]
      : [],
    ...warnings,
    ...changes ?? [],
  ];
  return notes.map((note) => ({ note }));
}
