// Identifies the client of a group request, in the form that Kafka prints.

import type { Caller } from "../../../coordinators/groups/caller.ts";
import type { HandlerContext } from "../../api/context.ts";

export function callerOf(context: HandlerContext): Caller {
  const { clientId, connection, apiVersion } = context;
  return { clientId, clientHost: `/${connection.peerHost}`, apiVersion };
}
