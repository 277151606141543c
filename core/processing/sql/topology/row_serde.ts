// Rows between the steps of a query, and in its stores: a JSON array of the values.

import type { Serde } from "../../streams/serde.ts";
import { eachItem } from "../../values/json_scan.ts";
import { jsonWriter } from "../../values/json_text.ts";
import { jsonReader } from "../formats/json_values.ts";
import { textBytes } from "../../values/text_bytes.ts";
import type { Row, SqlType } from "../../values/sql_type.ts";

/**
 * @param tailCount This many of the last columns are written first, so that rows stored
 * before ALTER added columns in front of them are still read correctly.
 */
export function rowSerde(types: readonly SqlType[], tailCount = 0): Serde<Row> {
  const count = types.length;
  const places = types.map((_, index) => (index + count - tailCount) % count);
  const writers = places.map((place) => jsonWriter(types[place]));
  const readers = places.map((place) => jsonReader(types[place]));
  const empty: Row = types.map(() => null);
  return {
    encode(row) {
      let text = "[";
      for (let index = 0; index < count; index++) {
        if (index > 0) text += ",";
        text += writers[index](row[places[index]]);
      }
      return textBytes(`${text}]`);
    },
    decode(bytes) {
      const row = empty.slice();
      let index = 0;
      eachItem(bytes, 0, (at, end) => {
        row[places[index]] = readers[index](bytes, at, end);
        index++;
      });
      return row;
    },
  };
}
