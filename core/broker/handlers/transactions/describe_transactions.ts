// DescribeTransactions (key 65): the state of single transactional ids, and the
// partitions of their transactions.
//
// Source: KIP-664.

import { partitionsByTopic } from "../../../platform/base/by_topic.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  describeTransactionsRequest,
  describeTransactionsResponse,
} from "../../../platform/wire/kafka/messages/describe_transactions.ts";
import type { InferInput } from "../../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { rejectionOf } from "../../common/error_response.ts";

type Uses = "transactions";

type State = InferInput<
  typeof describeTransactionsResponse
>["transactionStates"][number];

export const describeTransactions = serve(
  describeTransactionsRequest,
  describeTransactionsResponse,
  {
    requires: "each",
    handle: ({ transactionalIds }, context: HandlerContext<Uses>) => ({
      throttleTimeMs: 0,
      transactionStates: transactionalIds.map((id) => describeOne(id, context)),
    }),
    failure: ({ errorCode }, request) =>
      request === null ? null : {
        throttleTimeMs: 0,
        transactionStates: request.transactionalIds.map((id) =>
          rejected(id, errorCode)
        ),
      },
  },
);

function describeOne(
  transactionalId: string,
  { broker, authorizer }: HandlerContext<Uses>,
): State {
  try {
    authorizer.need("Describe", "TransactionalId", transactionalId);
    if (transactionalId === "") return rejected("", ErrorCode.INVALID_REQUEST);
    const found = broker.transactions.describe(transactionalId);
    return {
      errorCode: ErrorCode.NONE,
      transactionalId,
      transactionState: found.state,
      transactionTimeoutMs: found.timeoutMs,
      transactionStartTimeMs: found.startTimeMs,
      producerId: found.producerId,
      producerEpoch: found.producerEpoch,
      topics: partitionsByTopic(
        found.partitions.filter(({ topic }) =>
          authorizer.sees("Describe", "Topic", topic)
        ),
      ).map(({ name, partitions }) => ({ topic: name, partitions })),
    };
  } catch (error) {
    const action = `describe the transaction of "${transactionalId}"`;
    const { errorCode } = rejectionOf(error, broker, action);
    return rejected(transactionalId, errorCode);
  }
}

function rejected(transactionalId: string, errorCode: number): State {
  return {
    errorCode,
    transactionalId,
    transactionState: "",
    transactionTimeoutMs: 0,
    transactionStartTimeMs: 0,
    producerId: 0,
    producerEpoch: 0,
    topics: [],
  };
}
