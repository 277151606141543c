// Which checks a restore turns off.

import { deepEqual } from "node:assert/strict";
import { acceptingSettings } from "./accepting_settings.ts";

Deno.test("a restore turns off the topic's own checks, and those that a broker may set", () => {
  deepEqual(
    acceptingSettings({
      "confluent.key.schema.validation": "true",
      "segment.ms": "1000",
    }),
    {
      "confluent.key.schema.validation": "false",
      "message.timestamp.type": "CreateTime",
      "message.timestamp.after.max.ms": "9223372036854775807",
      "message.timestamp.before.max.ms": "9223372036854775807",
      "message.timestamp.difference.max.ms": "9223372036854775807",
    },
  );
});
