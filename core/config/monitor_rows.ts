// The keys about watching a server, all of them kq's own. `http.*` are the broker's.

import type { ConfigRows } from "./row.ts";

/** Of brokers and of coordinators. */
export const monitorRows = {
  "log.format": {
    type: "string",
    default: "text",
    oneOf: ["text", "json"],
    doc: "How the server's own lines are printed. A key of kq's own.",
  },
  "log.level": {
    type: "string",
    default: "info",
    doc:
      "Which of them: error, warn, info or debug, and LOGGER=LEVEL by comma. A key of kq's own.",
  },
} as const satisfies ConfigRows;
