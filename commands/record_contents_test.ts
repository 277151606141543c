// A record means the same in every command: each kind of key and value, crossed with each command
// that reads or writes records. `scripts/conformance/schemas/contents.ts` has real serializers.

import { deepEqual, equal, match, notEqual } from "node:assert/strict";
import {
  decodeHex,
  encodeBase64,
  encodeHex,
  encodeUtf8,
} from "../core/platform/base/bytes.ts";
import { type Side, SIDES } from "../core/tools/cli/formats/content_types.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";

interface Kind {
  readonly name: string;
  /** For `--key-type` and `--value-type`. Without one, the bytes are text, or a subject has `schema`. */
  readonly type?: string;
  readonly schema?: readonly [format: string, text: string];
  /** Three samples as kq prints them. */
  readonly texts: readonly string[];
  /** Their stored bytes in hex, without a schema's frame. Default: the texts. */
  readonly stored?: readonly string[];
  /** A path into a sample whose values are 1, 2 and 3. */
  readonly path?: string;
}

const OBJECTS = { texts: ['{"id":1}', '{"id":2}', '{"id":3}'], path: ".id" };

// deno-fmt-ignore
const KINDS: readonly Kind[] = [
  { name: "text", texts: ["ada", "42", "Köln"] },
  { name: "declared text", type: "text", texts: ["ada", "42", "Köln"] },
  { name: "JSON", ...OBJECTS },
  { name: "declared JSON", type: "json", ...OBJECTS },
  // The last two begin like schema id 1, and like an id that no registry has.
  { name: "long", type: "long", texts: ["42", "20000000", "1767225600000"], stored: ["000000000000002a", "0000000001312d00", "0000019b76daa800"] },
  { name: "int32", type: "int32", texts: ["42", "-2", "20000001"], stored: ["0000002a", "fffffffe", "01312d01"] },
  { name: "int16", type: "int16", texts: ["42", "-2", "256"], stored: ["002a", "fffe", "0100"] },
  { name: "double", type: "double", texts: ["42.0", "1.5", "1.0E10"], stored: ["4045000000000000", "3ff8000000000000", "4202a05f20000000"] },
  { name: "float", type: "float", texts: ["42.0", "0.1", "-2.5"], stored: ["42280000", "3dcccccd", "c0200000"] },
  { name: "bytes", type: "hex", texts: ["00ff", "c328a0a1e2", "80"], stored: ["00ff", "c328a0a1e2", "80"] },
  // With its frame, the second has the size of a long.
  { name: "Avro long", schema: ["AVRO", '"long"'], texts: ["42", "100000", "-1"], stored: ["54", "c09a0c", "01"] },
  { name: "Avro string", schema: ["AVRO", '"string"'], texts: ['"ada"', '"42"', '"bo"'], stored: ["06616461", "043432", "04626f"] },
  { name: "Avro record", schema: ["AVRO", '{"type":"record","name":"R","fields":[{"name":"id","type":"long"}]}'], ...OBJECTS, stored: ["02", "04", "06"] },
  { name: "Protobuf", schema: ["PROTOBUF", 'syntax = "proto3"; message R { int32 id = 1; }'], ...OBJECTS, stored: ["000801", "000802", "000803"] },
  { name: "JSON Schema", schema: ["JSON", '{"type":"object","properties":{"id":{"type":"integer"}}}'], ...OBJECTS },
];

/** The key and the value of the last record: a schema id that no registry has, and no text or number. */
const FOREIGN = "00000003e7ff00";
const STORED_FORMAT = "-f %k{hex}/%v{hex}/%V/%h{%k=%v}\\n";

/**
 * A topic whose offsets 0 and 1 have the first two samples, offset 2 has the third key with a
 * tombstone, and offset 3 has the foreign record. The header `n` is the offset.
 */
class Table {
  readonly #frames = { key: "", value: "" };
  /** The flags that declare the kinds that have no subject. */
  readonly types: string;
  /** Also the flags for the schemas, which lines and plain reads do not apply by themselves. */
  readonly allTypes: string;

  constructor(
    readonly cluster: CommandCluster,
    readonly topic: string,
    readonly kinds: Readonly<Record<Side, Kind>>,
  ) {
    this.types = this.typeOf("key") + this.typeOf("value");
    this.allTypes = this.types +
      SIDES.filter((side) => kinds[side].schema).map((side) =>
        ` --${side}-type schema`
      ).join("");
  }

  typeOf(side: Side): string {
    const { type } = this.kinds[side];
    return type === undefined ? "" : ` --${side}-type ${type}`;
  }

  /** Creates a topic with the subjects of the kinds, and returns its name. */
  async create(suffix: string): Promise<string> {
    const topic = this.topic + suffix;
    await this.cluster.kq(`topic create ${topic} --replica-assignment 1`);
    for (const side of SIDES) {
      const [format, text] = this.kinds[side].schema ?? [];
      if (format === undefined) continue;
      const { id } = JSON.parse(
        await this.cluster.kq(
          `schema register ${topic}-${side} - --type ${format} -o json`,
          text,
        ),
      );
      this.#frames[side] = id.toString(16).padStart(10, "0");
    }
    return topic;
  }

  /** Creates the topic, and writes the four records as bytes. */
  async fill(suffix: string): Promise<string> {
    const topic = await this.create(suffix);
    const lines = [0, 1, 2, 3].map((offset) => {
      const [key, value] = SIDES.map((side) => {
        const hex = this.hex(side, offset);
        return hex === null ? null : { base64: encodeBase64(decodeHex(hex)) };
      });
      const headers = [{ key: "n", value: `${offset}` }];
      return JSON.stringify({ key, value, headers });
    });
    await this.cluster.kq(
      `produce ${topic} -i ndjson --encode none`,
      lines.join("\n"),
    );
    return topic;
  }

  hex(side: Side, offset: number): string | null {
    if (offset === 3) return FOREIGN;
    if (offset === 2 && side === "value") return null;
    const { stored, texts } = this.kinds[side];
    return this.#frames[side] +
      (stored?.[offset] ?? encodeHex(encodeUtf8(texts[offset])));
  }

  text(side: Side, offset: number): string | null {
    const isTombstone = offset === 2 && side === "value";
    return isTombstone ? null : this.kinds[side].texts[offset];
  }

  /** A sample as users type it: a string has no quotes. */
  typed(side: Side, offset: number): string {
    return this.text(side, offset)!.replace(/^"(.*)"$/, "$1");
  }

  /** The condition that selects one sample. */
  where(side: Side, offset: number, operator = "=="): string {
    const { path } = this.kinds[side];
    return path === undefined
      ? `--where ${side}${operator}${this.typed(side, offset)}`
      : `--where ${side}${path}${operator}${offset + 1}`;
  }

  /** Whether a condition can be tested on the foreign record. */
  readsForeign(side: Side): boolean {
    return this.kinds[side].type === "hex";
  }

  /** Asserts that a topic has exactly the stored bytes of these records. */
  async expectStored(topic: string, offsets: readonly number[]): Promise<void> {
    const lines = offsets.map((offset) => {
      const value = this.hex("value", offset);
      const size = value === null ? -1 : value.length / 2;
      return `${this.hex("key", offset)}/${value ?? ""}/${size}/n=${offset}\n`;
    });
    equal(
      await this.cluster.kq(`consume ${topic} --until-end ${STORED_FORMAT}`),
      lines.join(""),
    );
  }

  /** Asserts that lines of ndjson are these records, with decoded keys and values. */
  expectDecoded(ndjson: string, offsets: readonly number[]): void {
    deepEqual(
      ndjson.trimEnd().split("\n").map((line) => {
        const { key, value, headers } = JSON.parse(line);
        return [key, value, headers];
      }),
      offsets.map((offset) => [
        this.text("key", offset),
        this.text("value", offset),
        [{ key: "n", value: `${offset}` }],
      ]),
    );
  }

  /** Runs a line that searches one side of all four records, and returns its output. */
  async search(
    side: Side,
    line: string,
    isComplete = this.readsForeign(side),
  ): Promise<string> {
    const { exitCode, stdout, stderr } = await this.cluster.attempt(line);
    equal(exitCode, isComplete ? 0 : 1, `kq ${line}: ${stderr}`);
    if (!isComplete) {
      match(stderr, /incomplete: could not search 1 record; .* at offset 3\b/);
    }
    return stdout;
  }
}

/** Each runs on a filled topic, which it must not change. */
const COMMANDS: Readonly<Record<string, (table: Table) => Promise<void>>> = {
  async "a dump and its load keep the stored bytes"(table) {
    const { cluster, topic } = table, target = await table.create("-dump");
    const dump = await cluster.kq(`consume ${topic} --until-end -o ndjson`);
    await cluster.kq(`produce ${target} -i ndjson`, dump);
    await table.expectStored(target, [0, 1, 2, 3]);
  },

  async "consume decodes, and produce encodes that again"(table) {
    const { cluster, topic, types, allTypes } = table;
    const flags = `${types} --decode auto -o ndjson`;
    for (const mode of ["-e 3", "-e 3 --by-time", `-n 3 --group ${topic}`]) {
      const lines = await cluster.kq(`consume ${topic} ${mode}${flags}`);
      table.expectDecoded(lines, [0, 1, 2]);
    }
    const target = await table.create("-again");
    await cluster.kq(
      `produce ${target} -i ndjson${allTypes}`,
      await cluster.kq(`consume ${topic} -e 3${allTypes} -o ndjson`),
    );
    await table.expectStored(target, [0, 1, 2]);
  },

  async "produce writes lines, a fixed key and a tombstone"(table) {
    const { cluster } = table, target = await table.create("-lines");
    const produce = `produce ${target}${table.allTypes}`;
    await cluster.kq(
      `${produce} -k | -H n=0`,
      `${table.typed("key", 0)}|${table.text("value", 0)}\n`,
    );
    await cluster.kq(
      `${produce} --key ${table.text("key", 1)} -H n=1`,
      `${table.text("value", 1)}\n`,
    );
    await cluster.kq(`${produce} --key ${table.typed("key", 2)} -Z -H n=2`);
    await table.expectStored(target, [0, 1, 2]);
  },

  async "a load of rows writes the key that the topic's readers expect"(table) {
    const { cluster, kinds: { key } } = table;
    const rows = new Table(cluster, `${table.topic}-rows`, {
      key,
      value: KINDS[0],
    });
    const target = await rows.create("");
    const cell = key.path ? "2" : table.typed("key", 1);
    const field = key.path && !key.schema ? "object" : "id";
    const load = `produce ${target} --key-field ${field}${rows.types} -i`;
    await cluster.kq(
      `${load} jsonl`,
      key.path
        ? '{"id":2,"object":{"id":2}}'
        : JSON.stringify({ id: /^-?\d+$/.test(cell) ? Number(cell) : cell }),
    );
    if (field === "id") {
      await cluster.kq(`${load} csv`, `id,city\n${cell},Rome\n`);
    }
    const keys = await cluster.kq(`consume ${target} --until-end -f %k{hex},`);
    equal(keys, `${rows.hex("key", 1)},`.repeat(field === "id" ? 2 : 1));
  },

  async "a search returns its matches, and counts the foreign record"(table) {
    const { cluster, topic, types } = table;
    const read = `consume ${topic} --until-end${types}`;
    for (const side of SIDES) {
      const where = table.where(side, 1);
      // A match is printed with its declared types, which the foreign record does not have.
      const printsForeign = table.readsForeign(side) &&
        SIDES.every((each) =>
          table.readsForeign(each) || !table.kinds[each].type
        );
      equal(await table.search(side, `${read} -f %o ${where}`), "1");
      equal(await table.search(side, `${read} --count ${where}`), "1\n");
      equal(await table.search(side, `${read} -f %o --last 2 ${where}`), "1");
      equal(await table.search(side, `${read} -f %o --by-time ${where}`), "1");
      equal(
        await table.search(
          side,
          `${read} -f %o ${table.where(side, 1, "!=")}`,
          printsForeign,
        ),
        printsForeign ? "023" : "02",
      );
      equal(await cluster.kq(`${read} -f %o --allow-partial ${where}`), "1");
      const grep = `-e 3 -f %o --grep ${table.typed(side, 1)}`;
      match(await cluster.kq(`${read} ${grep}`), /1/);
    }
    // These conditions decide without the foreign record's content.
    const plain = `consume ${topic} --until-end -f %o --where`;
    equal(await cluster.kq(`${plain} value==null`), "2");
    equal(await cluster.kq(`${plain} header.n==3`), "3");
    equal(
      await cluster.kq(`${read} -f %o ${table.where("key", 0)}&&offset<3`),
      "0",
    );
  },

  async "without its flag, a number or binary side is no mismatch"(table) {
    const { cluster, topic, kinds } = table;
    const read = `consume ${topic} -e 3 -f %o`;
    for (const side of SIDES) {
      const { type, stored } = kinds[side];
      if (type === undefined || stored === undefined) continue;
      for (const operator of ["==", "!="]) {
        const { exitCode, stdout, stderr } = await cluster.attempt(
          `${read} ${table.where(side, 0, operator)}`,
        );
        match(stderr, new RegExp(`is not text: pass --${side}-type .*${type}`));
        equal(exitCode, 1);
        equal(stdout, side === "value" && operator === "!=" ? "2" : "");
      }
    }
    equal(await cluster.kq(`${read} --grep nowhere`), "");
  },

  async "topic copy and queue redrive send the stored bytes of the matches"(
    table,
  ) {
    const { cluster, topic, types } = table;
    await cluster.kq(`topic copy ${topic} ${topic}-all`);
    await table.expectStored(`${topic}-all`, [0, 1, 2, 3]);
    for (const side of SIDES) {
      const filter = `${table.where(side, 0)}${types}`;
      const [copy, redriven] = [`${topic}-${side}s`, `${topic}-${side}s-again`];
      await table.search(side, `topic copy ${topic} ${copy} ${filter}`);
      await table.expectStored(copy, [0]);
      await cluster.kq(`topic create ${redriven} --replica-assignment 1`);
      await table.search(
        side,
        `queue redrive ${topic} --to ${redriven} --any-record --untracked --yes ${filter}`,
      );
      equal(
        await cluster.kq(`consume ${redriven} --until-end -f %k{hex}/%v{hex}`),
        `${table.hex("key", 0)}/${table.hex("value", 0)}`,
      );
      // The copy has no subjects, so a key with the size of a long needs the flag.
      const mayBeLong = table.kinds.key.schema &&
        table.hex("key", 0)!.length === 16;
      const flag = mayBeLong ? " --key-type schema" : "";
      equal(
        await cluster.kq(`consume ${copy} --count ${filter}${flag}`),
        "1\n",
      );
    }
  },

  async "a command and a share group get the decoded records"(table) {
    const { cluster, topic, allTypes } = table;
    const read = `consume ${topic} -n 3 -o ndjson${allTypes}`;
    const { stdout } = await cluster.attempt(
      `${read} -g ${topic} --command-config=/admin.properties --timeout=3s -- cat`,
    );
    table.expectDecoded(stdout, [0, 1, 2]);
    table.expectDecoded(
      await cluster.kq(`${read} --share -g share-${topic} --from-beginning`),
      [0, 1, 2],
    );
  },

  async "a backup and its restore keep the stored bytes"(table) {
    const { cluster, topic } = table;
    await cluster.kq(`backup create --to /${topic} --topic ${topic}`);
    await cluster.kq(
      `backup restore --from /${topic} --skip-groups --rename ${topic}=${topic}-back`,
    );
    await table.expectStored(`${topic}-back`, [0, 1, 2, 3]);
  },

  async "an export has the decoded table, and loads back as the stored bytes"(
    table,
  ) {
    const { cluster, topic, types, kinds } = table;
    await cluster.kq(
      `consume ${topic} -g ${topic} --output-dir /${topic} -o parquet -e 3${types}`,
    );
    const [row] = JSON.parse(
      await cluster.kq(
        "sql -o json",
        `select * from '/${topic}' where _offset = 1`,
      ),
    );
    const cell = (name: string) => `${row[name] ?? row[name.toUpperCase()]}`;
    equal(cell("_key"), table.typed("key", 1));
    if (kinds.value.path) equal(cell("id"), "2");
    else equal(cell("value"), table.typed("value", 1));
    const target = await table.create("-back");
    await cluster.kq(`produce ${target} /${topic} -i parquet`);
    await table.expectStored(target, [0, 1, 2]);
  },

  async "topic erase finds the record, or fails"(table) {
    const { cluster, types, kinds } = table, topic = await table.fill("-erase");
    const erase = `topic erase ${topic} --yes`;
    const byKey = `--key ${table.typed("key", 0)}`;
    const mustFail = [
      ...table.readsForeign("key") ? [] : [`${byKey}${types}`],
      ...kinds.key.type && kinds.key.stored ? [`${byKey} -e 3`] : [],
    ];
    for (const flags of mustFail) {
      const { exitCode, stderr } = await cluster.attempt(`${erase} ${flags}`);
      match(stderr, /--key-type|--schema-registry/);
      notEqual(exitCode, 0);
    }
    await table.expectStored(topic, [0, 1, 2, 3]);
    await cluster.kq(`${erase} ${byKey}${types} -e 3`);
    await table.expectStored(topic, [1, 2, 3]);
    await cluster.kq(`${erase} ${table.where("value", 1)}${types} -e 3`);
    await table.expectStored(topic, [2, 3]);
  },

  async "the console searches and produces with the same flags"(table) {
    const { cluster, topic, kinds } = table;
    const types = Object.fromEntries(SIDES.flatMap((side) => {
      const type = kinds[side].schema ? "schema" : kinds[side].type;
      return type === undefined ? [] : [[`${side}-type`, type]];
    }));
    const where = table.where("key", 1).replace("--where ", "");
    const found = await cluster.attempt("consume", {
      call: {
        command: "consume",
        args: [topic],
        flags: { ...types, where, "to-offset": "3" },
      },
    });
    equal(found.exitCode, 0, found.stderr);
    const input = found.stdout.slice(1, -1);
    table.expectDecoded(input, [1]);
    const target = await table.create("-console");
    const sent = await cluster.attempt("produce", {
      call: {
        command: "produce",
        args: [target],
        flags: { ...types, input: "ndjson" },
        input,
      },
    });
    equal(sent.exitCode, 0, sent.stderr);
    await table.expectStored(target, [1]);
  },
};

for (const [name, check] of Object.entries(COMMANDS)) {
  Deno.test(name, () =>
    CommandCluster.run(async (cluster) => {
      await cluster.kq("schema register first - --type AVRO", '"bytes"');
      for (const [index, key] of KINDS.entries()) {
        // Each kind is a key once and a value once, beside a kind of another family.
        const value = KINDS[(index + 7) % KINDS.length];
        const table = new Table(cluster, `t${index}`, { key, value });
        await table.fill("");
        await check(table).catch((cause) => {
          throw new Error(`key: ${key.name}; value: ${value.name}`, { cause });
        });
      }
    }));
}
