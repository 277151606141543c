// A node that has lost all of kq's own files looks like a node of Apache Kafka without a
// metadata log. The topic ids in its partition folders show which cluster it belongs to.

import { CorruptFileError } from "../../log/corrupt_file_error.ts";
import { parsePartitionName } from "../../log/partition_files.ts";
import {
  parsePartitionMetadata,
  PARTITION_METADATA,
} from "../../log/partition_metadata.ts";
import { readWhole } from "../../platform/host/replace_file.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Disk } from "../../platform/host/host.ts";
import { find } from "../../replication/controller/metadata_recovery/history.ts";
import {
  parseTopic,
  topicPath,
} from "../../replication/metadata/znode_layout.ts";

/** Whether a partition in these directories has the id of one of the cluster's topics. */
export async function holdsKnownTopic(
  disk: Disk,
  directories: readonly string[],
  znodes: ZnodeClient,
): Promise<boolean> {
  for (const directory of directories) {
    if (disk.stat(directory) === null) continue;
    for (const name of disk.list(directory)) {
      const partition = parsePartitionName(name);
      if (partition === null) continue;
      const topicId = readTopicId(disk, `${directory}/${name}`);
      if (topicId === null) continue;
      const path = topicPath(partition.topic);
      const stored = await find(znodes, path);
      if (stored && parseTopic(path, stored.data).topicId === topicId) {
        return true;
      }
    }
  }
  return false;
}

function readTopicId(disk: Disk, folder: string): string | null {
  const path = `${folder}/${PARTITION_METADATA}`;
  const bytes = readWhole(disk, path);
  try {
    return bytes && parsePartitionMetadata(path, bytes);
  } catch (error) {
    if (error instanceof CorruptFileError) return null;
    throw error;
  }
}
