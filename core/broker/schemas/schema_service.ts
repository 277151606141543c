// What the rest of a broker sees of its schema registry.

import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";

export interface RecordsToValidate {
  readonly topic: string;
  readonly config: TopicConfig;
  readonly bytes: Uint8Array;
}

export interface SchemaService {
  /** The addresses of the REST API, such as `http://127.0.0.1:8081`. */
  readonly urls: readonly string[];
  /** @returns The error to reject the records with, or `null` if they are valid. */
  validate(records: RecordsToValidate): Promise<unknown>;
}
