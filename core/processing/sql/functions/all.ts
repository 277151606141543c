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
import { dateFunctions } from "./standard/dates.ts";
import {
  commonNumberFunctions,
  commonTextFunctions,
  conditionalFunction,
  FUNCTION_ALIASES,
  listContains,
  standardOverrides,
  typeOfFunction,
} from "./standard/scalars.ts";

/** By group, for the documentation. */
export const functionGroups: {
  readonly [title: string]: readonly FunctionRow[];
} = {
  "Numbers": [...mathFunctions, ...commonNumberFunctions],
  "Strings": [
    ...textFunctions,
    ...commonTextFunctions,
    ...maskFunctions,
    ...regexpFunctions,
  ],
  "Bytes": bytesFunctions,
  "Arrays and maps": [...collectionFunctions, listContains],
  "JSON": jsonFunctions,
  "Dates and times": [...timeFunctions, ...dateFunctions],
  "URLs": urlFunctions,
  "Conditions and NULL": [
    ...generalFunctions,
    conditionalFunction,
    typeOfFunction,
  ],
  "Table functions": tableFunctions,
};

/** Groups rows by function name, and adds the aliases of those names. */
export function functionTable(
  rows: readonly FunctionRow[],
): Map<string, FunctionRow[]> {
  const table = Map.groupBy(rows, nameOf);
  for (const [alias, name] of Object.entries(FUNCTION_ALIASES)) {
    if (table.has(name)) table.set(alias, table.get(name)!);
  }
  return table;
}

export const scalarFunctions: FunctionTable = functionTable(
  Object.values(functionGroups).flat(),
);

/** The table for bounded queries: standard behavior wins where it differs from ksqlDB's. */
export function withStandardBehavior(functions: FunctionTable): FunctionTable {
  const table = new Map(functions);
  for (const [name, rows] of functionTable(standardOverrides)) {
    if (table.get(name) === scalarFunctions.get(name)) {
      table.set(name, [...rows, ...table.get(name)!]);
    }
  }
  return table;
}
