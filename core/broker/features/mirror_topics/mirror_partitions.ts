// MirrorPartitions (key 15004, kq's own): a mirror's operations on mirror topics that
// preserve their source offsets. The implementation is in `mirrored_partition.ts`,
// which a broker without such topics never loads.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  mirrorPartitionsRequest,
  mirrorPartitionsResponse,
} from "../../../platform/wire/kafka/messages/mirror_partitions.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { rejectionOf } from "../../common/error_response.ts";

type Uses = "admission" | "metrics" | "partitions" | "purgatory";

let loaded: typeof import("./mirrored_partition.ts") | undefined;

export const mirrorPartitions = serve(
  mirrorPartitionsRequest,
  mirrorPartitionsResponse,
  {
    versions: [0, 0],
    requires: "each",
    borrowsFrame: true,
    handle: async (request, context: HandlerContext<Uses>) => {
      const { serveMirror } = loaded ??= await import(
        "./mirrored_partition.ts"
      );
      const topics = request.topics.map(async (topic) => ({
        name: topic.name,
        partitions: await Promise.all(topic.partitions.map(async (asked) => {
          const { partitionIndex } = asked;
          try {
            const ends = await serveMirror(request, topic, asked, context);
            return { partitionIndex, errorCode: ErrorCode.NONE, ...ends };
          } catch (error) {
            const action = `mirror ${topic.name}-${partitionIndex}`;
            return {
              partitionIndex,
              ...rejectionOf(error, context.broker, action),
            };
          }
        })),
      }));
      // `serveMirror` appends before its first wait.
      context.resources?.releaseFrame();
      return { throttleTimeMs: 0, topics: await Promise.all(topics) };
    },
    failure: ({ errorCode, errorMessage }, request) =>
      request === null ? null : {
        throttleTimeMs: 0,
        topics: request.topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => ({
            partitionIndex,
            errorCode,
            errorMessage,
          })),
        })),
      },
  },
);
