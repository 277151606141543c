// Numbers the sales of each shop, with default settings: see ../application_upgrade.ts.

import { serdes, streamsBuilder } from "kq";

const builder = streamsBuilder({ key: serdes.string, value: serdes.string });
builder.stream("sales")
  .groupBy((sale) => JSON.parse(sale).shop as string, { name: "shops" })
  .count({ store: "counts", cache: false })
  .toStream()
  .mapValues((count) => `${count}`)
  .to("numbers", { value: serdes.string });

export const config = { "application.id": "numbers" };
export default builder.build();
