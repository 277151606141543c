// Encodes an array of a response in turns, because it grows with the broker's age.

import { JobTurn, stepsOf } from "../../platform/host/turns.ts";
import { codecFor } from "../../platform/wire/kafka/codec.ts";
import { EncodedArray } from "../../platform/wire/kafka/encoded_array.ts";
import type {
  Fields,
  MessageSchema,
  StructInput,
} from "../../platform/wire/kafka/schema.ts";
import type { HandlerContext } from "../api/context.ts";

const ELEMENTS_PER_STEP = 1024;

/** The encoder of one array field of a response. It reads the elements as it encodes them. */
export function longArrayEncoder<F extends Fields>(
  response: MessageSchema,
  field: { readonly array: F; readonly mayBeEncoded: true },
): (
  elements: Iterable<StructInput<F>>,
  context: HandlerContext,
) => Promise<EncodedArray<StructInput<F>>> {
  const element: MessageSchema = { ...response, fields: field.array };
  return async (elements, { broker, apiVersion }) => {
    const { encode } = codecFor(element, apiVersion, { exact: false });
    const array = new EncodedArray<StructInput<F>>(encode);
    const turn = new JobTurn(broker.host.clock);
    for (const step of stepsOf(elements, ELEMENTS_PER_STEP)) {
      array.append(step);
      if (turn.isOver()) await turn.next();
    }
    return array;
  };
}
