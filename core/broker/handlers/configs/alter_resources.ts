// Shared code of AlterConfigs and IncrementalAlterConfigs: each resource in a request
// is changed independently and has its own result.
//
// Source: Kafka protocol guide; KIP-133, KIP-339.

import type { ConfigOverrides } from "../../../replication/metadata/cluster_image.ts";
import { startInTurns } from "../../../platform/host/turns.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  changeConfig,
  type ConfigResource,
  needConfigRight,
  rejectRepeated,
  repeatedResources,
  resourceKey,
  ResourceType,
} from "./config_changes.ts";
import type { HandlerContext } from "../../api/context.ts";
import type { Failure } from "../../common/error_response.ts";
import { rejectionOf } from "../../common/error_response.ts";
import { deadLetterCheck, withDeadLetterOwner } from "./dead_letter_access.ts";

type Uses =
  | "configLayers"
  | "groups"
  | "listenerTls"
  | "log"
  | "producer"
  | "tiered";

/** A resource, and the settings to change on it. */
interface ResourceChange extends ConfigResource {
  readonly configs: readonly { readonly name: string }[];
}

interface AlterRequest<R extends ResourceChange> {
  readonly resources: readonly R[];
  readonly validateOnly: boolean;
}

/**
 * Computes a resource's new overrides from its current ones.
 *
 * @throws {KafkaError} If the change is invalid.
 */
type Decide<R> = (
  resource: R,
  current: ConfigOverrides,
) => ConfigOverrides;

/** Serves a request to change resources. */
export async function alterResources<R extends ResourceChange>(
  request: AlterRequest<R>,
  context: HandlerContext<Uses>,
  decide: Decide<R>,
) {
  const twice = repeatedResources(request.resources);
  const { clock } = context.broker.host;
  const responses = await startInTurns(clock, request.resources, (resource) => {
    const isRepeated = twice.has(resourceKey(resource));
    return alterOne(resource, { request, context, decide, isRepeated });
  });
  return { throttleTimeMs: 0, responses };
}

/** The response if the whole request is rejected. */
export function alterFailure<R extends ResourceChange>(
  failure: Failure,
  request: AlterRequest<R> | null,
) {
  if (request === null) return null;
  const responses = request.resources.map(({ resourceType, resourceName }) => {
    return { ...failure, resourceType, resourceName };
  });
  return { throttleTimeMs: 0, responses };
}

interface Call<R extends ResourceChange> {
  readonly request: AlterRequest<R>;
  readonly context: HandlerContext<Uses>;
  readonly decide: Decide<R>;
  readonly isRepeated: boolean;
}

async function alterOne<R extends ResourceChange>(
  resource: R,
  { request, context, decide, isRepeated }: Call<R>,
) {
  const { broker, authorizer } = context;
  const { resourceType, resourceName, configs } = resource;
  const named = { resourceType, resourceName };
  try {
    if (isRepeated) {
      throw new KafkaError(
        "INVALID_REQUEST",
        "Each resource must appear at most once.",
      );
    }
    needConfigRight(authorizer, "AlterConfigs", resource);
    const keys = configs.map(({ name }) => name);
    rejectRepeated("configuration key", keys);
    const checkDeadLetters = resourceType === ResourceType.GROUP
      ? await deadLetterCheck(broker, authorizer, resourceName, keys)
      : null;
    await changeConfig(broker, resource, {
      decide: (current) => {
        const wanted = decide(resource, current);
        checkDeadLetters?.(current, wanted);
        return resourceType === ResourceType.GROUP
          ? withDeadLetterOwner(context, keys, current, wanted)
          : wanted;
      },
      keys,
      validateOnly: request.validateOnly,
      isRelayed: context.isRelayed,
    });
    return { errorCode: ErrorCode.NONE, errorMessage: null, ...named };
  } catch (error) {
    const action = `alter the configuration of "${resourceName}"`;
    return { ...rejectionOf(error, broker, action), ...named };
  }
}

/** @throws {KafkaError} INVALID_REQUEST if a setting has no value. */
export function valueOf(
  { name, value }: { readonly name: string; readonly value: string | null },
): string {
  if (value !== null) return value;
  throw new KafkaError(
    "INVALID_REQUEST",
    `Null value not supported for: ${name}`,
  );
}
