// ListTransactions (key 66): the transactional ids that this broker coordinates,
// by state, by producer, by how long their transactions have been open, and by a
// pattern of their names.
//
// Source: KIP-664, KIP-994, KIP-1152.

import { parseTopicPattern } from "../../../coordinators/groups/consumer/topic_pattern.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  listTransactionsRequest,
  listTransactionsResponse,
} from "../../../platform/wire/kafka/messages/list_transactions.ts";
import { transactionStatuses } from "../../../coordinators/transactions/transaction_state.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { longArrayEncoder } from "../long_array.ts";

/** The valid state filters, even if no transaction is in that state. */
const STATE_NAMES: ReadonlySet<string> = new Set(transactionStatuses);

const encodeStates = longArrayEncoder(
  listTransactionsResponse,
  listTransactionsResponse.fields.transactionStates,
);

export const listTransactions = serve(
  listTransactionsRequest,
  listTransactionsResponse,
  {
    versions: [0, 2],
    requires: "each",
    handle: async (
      request,
      context: HandlerContext<"transactions">,
    ) => {
      const { broker, authorizer } = context;
      const { stateFilters, producerIdFilters, durationFilter } = request;
      const matches = matcherOf(request.transactionalIdPattern);
      const listed = await broker.transactions.list({
        states: stateFilters,
        producerIds: new Set(producerIdFilters),
        minDurationMs: durationFilter,
        matches: (id) =>
          matches(id) && authorizer.sees("Describe", "TransactionalId", id),
      });
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        unknownStateFilters: stateFilters.filter((name) =>
          !STATE_NAMES.has(name)
        ),
        transactionStates: await encodeStates(
          listed.values().map(({ transactionalId, producerId, state }) => ({
            transactionalId,
            producerId,
            transactionState: state,
          })),
          context,
        ),
      };
    },
    failure: ({ errorCode }) => ({
      throttleTimeMs: 0,
      errorCode,
      unknownStateFilters: [],
      transactionStates: [],
    }),
  },
);

/** @throws {KafkaError} INVALID_REGULAR_EXPRESSION. */
function matcherOf(
  text: string | null,
): (transactionalId: string) => boolean {
  if (text === null || text === "") return () => true;
  const parsed = parseTopicPattern(text);
  if (parsed.kind === "bad") {
    throw new KafkaError(
      "INVALID_REGULAR_EXPRESSION",
      `"${text}" is not a valid transactional id pattern: ${parsed.reason}`,
    );
  }
  return (transactionalId) => parsed.pattern.matches(transactionalId);
}
