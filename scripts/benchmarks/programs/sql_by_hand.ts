// Count and sum by region: a handwritten version of the persistent query in sql.ts.

import { serdes, streamsBuilder } from "kq";

const builder = streamsBuilder({
  key: serdes.string,
  value: serdes.json<{ region: string; amount: number }>(),
});
const value = serdes.json<{ N: number; TOTAL: number }>();

builder.stream("some")
  .map(({ region, amount }) => [region, amount])
  .groupByKey({
    name: "Aggregate-GroupBy",
    key: serdes.string,
    value: serdes.json<number>(),
  })
  .aggregate({
    value,
    from: () => ({ N: 0, TOTAL: 0 }),
    add: ({ N, TOTAL }, amount) => ({ N: N + 1, TOTAL: TOTAL + amount }),
  })
  .toStream()
  .to("sums", { value });

export default builder.build();
