// The settings that a topic has while a restore produces its records.

import type { ConfigRow } from "../../../platform/config/row.ts";
import { topicConfig } from "../../../platform/config/topic/topic_config.ts";
import type { Settings } from "../snapshot.ts";

/**
 * The overrides with which the leader neither rejects nor changes old records. Records may be
 * older than a check, and their schemas may not be restored yet.
 *
 * @param settings The topic's own settings.
 */
export function acceptingSettings(settings: Settings): Settings {
  const accepting: Record<string, string> = {
    "message.timestamp.type": "CreateTime",
  };
  for (const [name, row] of Object.entries<ConfigRow>(topicConfig.rows)) {
    // A setting with synonyms can also come from the target's brokers.
    const mayApply = name in settings || row.synonyms !== undefined;
    if (row.rejectsRecordsUnless !== undefined && mayApply) {
      accepting[name] = row.rejectsRecordsUnless;
    }
  }
  return accepting;
}
