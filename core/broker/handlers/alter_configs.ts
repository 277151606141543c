// AlterConfigs (key 33): replaces all overrides of a resource; settings that the
// request omits are unset. IncrementalAlterConfigs supersedes it.
//
// Source: Kafka protocol guide; KIP-133.

import {
  alterConfigsRequest,
  alterConfigsResponse,
} from "../../platform/wire/kafka/messages/alter_configs.ts";
import {
  alterFailure,
  alterResources,
  valueOf,
} from "./configs/alter_resources.ts";
import { type HandlerContext, serve } from "../api/context.ts";

type Uses =
  | "configLayers"
  | "groups"
  | "listenerTls"
  | "log"
  | "producer"
  | "tiered";

export const alterConfigs = serve(alterConfigsRequest, alterConfigsResponse, {
  requires: "each",
  handle: (request, context: HandlerContext<Uses>) =>
    alterResources(
      request,
      context,
      ({ configs }) =>
        new Map(configs.map((config) => [config.name, valueOf(config)])),
    ),
  failure: alterFailure,
});
