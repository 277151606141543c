// Copies the topic `orders` to `checked-orders`, without those that are not valid: each
// order once, even where the program or a broker dies in the middle.
//
//   kq streams run examples/exactly_once_copy.ts
//
// Java's consumers see it so with isolation.level=read_committed.

import { serdes, streamsBuilder } from "kq";

interface Order {
  readonly customer: string;
  readonly amount: number;
}

const builder = streamsBuilder({
  key: serdes.string,
  value: serdes.json<Order>(),
});

builder.stream("orders")
  .filter((order) => order.amount > 0)
  .to("checked-orders");

export const config = {
  "application.id": "order-check",
  "processing.guarantee": "exactly_once_v2",
};
export default builder.build({ named: true });
