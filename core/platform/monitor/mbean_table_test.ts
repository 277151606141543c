import { deepEqual, equal, ok, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { systemHost } from "../host/system_host.ts";
import {
  ODD_TEXT,
  smallTable,
  textOf,
} from "../../testing/fixtures/monitor_fixture.ts";
import { samplesOf } from "../../testing/fixtures/samples.ts";
import { strimzi } from "./kafka_names.ts";
import { fits, MalformedNameError, parseName } from "./object_name.ts";
import { JobTurn } from "../host/turns.ts";
import { mbeanSeries, metricsReply, metricsText } from "./prometheus.ts";

const turn = new JobTurn(systemHost.clock);

Deno.test("patterns match the same names as in Java", async () => {
  const counts = {
    "": 4,
    "*:*": 4,
    "kafka.*:*,name=Size": 3,
    "kafka.log:name=Size": 0,
    "*:type=*": 1,
    "*:topic=?,*": 1,
    "kafka.log:topic=bb,name=Size,type=Log": 1,
    "*:constructor=*,*": 0,
  };
  for (const [pattern, count] of Object.entries(counts)) {
    equal(
      (await smallTable().query(parseName(pattern), turn)).length,
      count,
      pattern,
    );
  }
  for (
    const text of ["a", "a:", "a:b", "a:b=c,", "a:b=c,b=d", 'a:b="c', "a:b=c=d"]
  ) {
    throws(() => parseName(text), MalformedNameError, text);
  }
});

Deno.test("fits() agrees with a regular expression, and ends even if that would not", async () => {
  const over = (letters: string) =>
    fc.string({ unit: fc.constantFrom(...letters), maxLength: 6 });
  await fc.assert(
    fc.property(
      over("ab*?"),
      over("ab*"),
      (pattern, text) =>
        fits(pattern, text) ===
          new RegExp(`^${pattern.replaceAll("?", ".").replaceAll("*", ".*")}$`)
            .test(text),
    ),
    { numRuns: 2000 },
  );
  equal(fits(`${"*a".repeat(100)}b`, "a".repeat(249)), false);
});

Deno.test("any client name yields one MBean with that name, and one sample", () =>
  fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom(...ODD_TEXT) }),
      async (text) => {
        const table = smallTable([text]);
        const [{ name }] = await table.query(parseName("kafka.log:*"), turn);
        equal(table.find(parseName(name))?.name, name);
        const lines = await textOf(
          metricsReply(
            metricsText(mbeanSeries(table.rows, strimzi.naming)),
            turn,
          ),
        );
        deepEqual([...samplesOf(lines).values()], [text.length]);
      },
    ),
  ));

Deno.test("a response that is not read is not built any further", async () => {
  const table = smallTable(
    Array.from({ length: 10_000 }, (_, index) => `t${index}`),
  );
  const [series] = mbeanSeries(table.rows, strimzi.naming);
  let readCount = 0;
  await metricsText([{ ...series, read: () => readCount++ }])(turn).next();
  ok(readCount > 0 && readCount < 2000, `${readCount} were read`);
});
