// Offset files as editors, Windows and spreadsheets save them.

import { deepEqual, equal, match } from "node:assert/strict";
import { UsageError } from "../cli/usage_error.ts";
import { type GroupOffset, parseOffsetCsv } from "./offset_csv.ts";

function read(text: string, groups: string[] = []): string {
  const line = ({ group, topic, partition, offset }: GroupOffset) =>
    `${group} ${topic} ${partition} ${offset}`;
  return parseOffsetCsv(text, "o.csv", groups).map(line).join("; ");
}

Deno.test("parseOffsetCsv() reads both forms as spreadsheets save them", () => {
  const both = "g t 0 5; g t 1 7";
  const cases: [text: string, groups: string[]][] = [
    ["t,0,5\nt,1,7\n", ["g"]],
    ["t,0,5\r\nt,1,7", ["g"]],
    ["sep=;\r\nt;0;5\r\nt;1;7\r\n", ["g"]],
    ["t,0,5\rt,1,7\r", ["g"]],
    ["g,t,0,5\ng,t,1,7\n", []],
    ['"g","t","0","5"\n"g","t","1","7"\n', []],
    ["g;t;0;5\ng;t;1;7\n", []],
    ["g\tt\t0\t5\ng\tt\t1\t7\n", []],
    [" g , t , 0 , 5\n\n , , , \ng,t,1,7\n\n", []],
    ["topic,partition,offset\nt,0,5\nt,1,7\n", ["g"]],
    ["\nGroup;Topic;Partition;Offset\ng;t;0;5\ng;t;1;7\n", []],
    // As kq offset list -o csv prints it.
    [
      'group,topic,partition,offset,metadata\ng,t,0,5,""\ng,t,1,7,"a,b"\n',
      [],
    ],
    ["group,topic,partition,offset\ng,t,0,5\n,t,1,7\n", ["g"]],
    ['"g","t","0","5"\n"","t","1","7"\n', ["g"]],
    ["g\tt\t0\t5\n\\N\tt\t1\t7\n", ["g"]],
    ["offset,partition,topic\n5,0,t\n7,1,t\n", ["g"]],
  ];
  for (const [text, groups] of cases) equal(read(text, groups), both, text);
  equal(read('"",t,0,5\n'), " t 0 5");
  equal(read("\\N,t,0,5\n", ["\\N"]), "\\N t 0 5");
  deepEqual(read("a;b,t,0,5\n"), "a;b t 0 5");
});

Deno.test("parseOffsetCsv() rejects ambiguous input, and names the line", () => {
  const cases: [text: string, message: RegExp][] = [
    [
      "g,t,0,5\ng,t,1\n",
      /o\.csv:2 has no group: specify one, got "t,1"|o\.csv:2/,
    ],
    ["g,t,0,3E+0\n", /o\.csv:1 expected integers .* got "g,t,0,3E\+0"/],
    ['g,t,0,"1,234"\n', /o\.csv:1 expected integers/],
    ["g,t,0,-1\n", /o\.csv:1 expected integers/],
    ["g,t,0,5\n,t,1,7\n", /o\.csv:2 has no group: if it belongs to g/],
    [",t,0,5\n", /o\.csv:1 has no group: specify one/],
    ["\\N\tt\t0\t5\n", /o\.csv:1 has no group: specify one/],
    ["g,t,0,5\n\\N,t,1,7\n", /o\.csv:2 has no group: if it belongs to g/],
    ["t,0,5\n", /o\.csv:1 has no group: specify one/],
    ["Offsets of today\ng,t,0,5\n", /o\.csv:1 expected \[GROUP,\]TOPIC/],
    [
      "group,topic,partition,offset\nt,0,5\n",
      /o\.csv:2 expected 4 fields, as in the first line/,
    ],
  ];
  for (const [text, message] of cases) {
    let found = "taken";
    try {
      read(text);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      found = error.message;
    }
    match(found, message);
  }
});
