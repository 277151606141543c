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
import { serve } from "../api/context.ts";

export const alterConfigs = serve(alterConfigsRequest, alterConfigsResponse, {
  requires: "each",
  handle: (request, context) =>
    alterResources(
      request,
      context,
      ({ configs }) =>
        new Map(configs.map((config) => [config.name, valueOf(config)])),
    ),
  failure: alterFailure,
});
