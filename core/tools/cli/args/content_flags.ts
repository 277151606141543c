// The flags that declare what a topic's keys and values are.

import { CONTENT_TYPES } from "../formats/content_types.ts";

export const contentFlags = {
  "key-type": {
    kind: "choice",
    of: CONTENT_TYPES,
    value: "TYPE",
    doc:
      "What the keys are: schema is a registered schema, long to float are the numbers of Java's serializers, " +
      "and hex is bytes that you read and write as hexadecimal digits",
  },
  "value-type": {
    kind: "choice",
    of: CONTENT_TYPES,
    value: "TYPE",
    doc: "What the values are",
  },
} as const;
