// All scalar functions, by name.

import { bytesFunctions } from "./bytes.ts";
import { collectionFunctions } from "./collections.ts";
import { generalFunctions } from "./general.ts";
import { jsonFunctions } from "./json.ts";
import { maskFunctions } from "./mask.ts";
import { mathFunctions } from "./math.ts";
import { regexpFunctions } from "./regexp.ts";
import { type FunctionRow, type FunctionTable, nameOf } from "./table.ts";
import { tableFunctions } from "./table_functions.ts";
import { textFunctions } from "./text.ts";
import { timeFunctions } from "./time.ts";
import { urlFunctions } from "./url.ts";

/** By group, for the documentation. */
export const functionGroups: {
  readonly [title: string]: readonly FunctionRow[];
} = {
  "Numbers": mathFunctions,
  "Texts": [...textFunctions, ...maskFunctions, ...regexpFunctions],
  "Bytes": bytesFunctions,
  "Arrays and maps": collectionFunctions,
  "JSON in texts": jsonFunctions,
  "Times": timeFunctions,
  "URLs": urlFunctions,
  "NULL, any type": generalFunctions,
  "Several rows of one": tableFunctions,
};

/** Brings rows together by their names. */
export function functionTable(rows: readonly FunctionRow[]): FunctionTable {
  return Map.groupBy(rows, nameOf);
}

export const scalarFunctions: FunctionTable = functionTable(
  Object.values(functionGroups).flat(),
);
