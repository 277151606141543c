// The form that selects a topic's records, and the equivalent `kq consume` call.

import type { Call, CallFlags } from "../../core/platform/base/command_call.ts";
import { Check, Choice, Field, Form, useFields } from "../parts/form.tsx";
import { link, type Params } from "../place.ts";
import { instantOf, localText, TIME_EXAMPLE, withTimes } from "../time.ts";
import { TYPES } from "./topic_schemas.ts";

export { TIME_EXAMPLE, withZone } from "../time.ts";

const USUAL = {
  topic: "",
  partition: "",
  /** Empty until the user chooses; see `startOf`. */
  from: "",
  last: "20",
  offset: "0",
  before: "",
  since: "-1h",
  until: "",
  text: "",
  where: "",
  limit: "500",
  scan: "1000000",
  uncommitted: "",
  decode: "",
  /** Set if a search compares the stored bytes of records that have a schema. */
  raw: "",
  keyType: "",
  valueType: "",
  /** Where a later page begins, as `kq consume` printed it. */
  resume: "",
};

export type Search = typeof USUAL;

export const OFFSETS_TOPIC = "__consumer_offsets";

const STARTS = [
  ["end", "the newest"],
  ["beginning", "from the beginning"],
  ["offset", "from an offset"],
  ["time", "from a time"],
  ["live", "live"],
] as const;

/** A page is shown whole, so that the link to the next one skips nothing. */
const PAGE_ROWS_MAX = 5000;

/** @param hasSchema Whether the topic has a registered schema, which turns decoding on by default. */
export function searchOf(params: Params, hasSchema: boolean): Search {
  const decodes = params.decode
    ? params.decode !== "no"
    : hasSchema || params.topic === OFFSETS_TOPIC;
  // The hidden fields of another topic's search do not apply.
  const types = params.topic === OFFSETS_TOPIC &&
    { keyType: "", valueType: "" };
  return { ...USUAL, ...params, ...types, decode: decodes ? "yes" : "" };
}

/** Whether the search decodes schemas, numbers or the records of the offsets topic. */
export function isDecoding({ decode, keyType, valueType }: Search): boolean {
  return Boolean(decode || keyType || valueType);
}

/** A search covers the whole topic; plain browsing starts with the newest records. */
export function startOf({ from, text, where }: Search): string {
  return from || (text || where ? "beginning" : "end");
}

/** The parameters of a URL that means the same at any time and in any zone. */
export function withInstants(params: Params, nowMs: number): Params {
  const convert = (time: string) => instantOf(time, nowMs);
  const { from, since = USUAL.since, until = "", where = "" } = params;
  return {
    ...params,
    since: from === "time" ? convert(since) : "",
    until: from === "time" ? convert(until) : "",
    where: withTimes(where, convert),
  };
}

/** How many records a page has at most. */
export function pageSizeOf(limit: string): number {
  return Math.min(Number(limit), PAGE_ROWS_MAX);
}

export function callOf(search: Search): Call | null {
  const { topic, partition, text, where, uncommitted } = search;
  if (topic === "") return null;
  // With `auto`, a record that cannot be decoded does not end the read, unless a search needs its content.
  const decode = topic.trim() === OFFSETS_TOPIC ? "both" : "auto";
  return {
    command: "consume",
    args: [topic.trim()],
    flags: {
      partition,
      grep: text,
      where,
      ...rangeOf(search),
      "isolation-level": uncommitted && "read_uncommitted",
      decode: isDecoding(search) ? decode : search.raw && "none",
      "key-type": search.keyType,
      "value-type": search.valueType,
      "mark-decoded": isDecoding(search),
    },
  };
}

function rangeOf(search: Search): CallFlags {
  const limited = {
    "by-time": true,
    "max-scanned": search.scan,
    "max-messages": search.limit && `${pageSizeOf(search.limit)}`,
    resume: search.resume,
  };
  switch (startOf(search)) {
    case "live":
      return { "from-offset": "latest" };
    case "end":
      return {
        "from-offset": `-${search.last}`,
        "until-end": true,
        "max-scanned": search.scan,
      };
    case "offset":
      return {
        "from-offset": search.offset,
        "to-offset": search.before,
        ...limited,
      };
    case "time":
      return { since: search.since, until: search.until, ...limited };
    default:
      return limited;
  }
}

const NUMBER = { size: "narrow", pattern: "\\d+", required: true } as const;

export function SearchForm(
  { search, topics, decodeParam, onSame }: {
    search: Search;
    topics: readonly string[];
    /** The earlier choice of the user, if any. */
    decodeParam: string | undefined;
    onSame(): void;
  },
) {
  const [fields, bind] = useFields({
    ...search,
    since: localText(search.since),
    until: localText(search.until),
    where: withTimes(search.where, localText),
    resume: "",
  });
  const start = startOf(fields);
  const submit = () => {
    const next = { ...fields, ...withInstants(fields, Date.now()) };
    const chosen = Object.entries(next).filter(([name, value]) =>
      value !== USUAL[name as keyof Search]
    );
    if (JSON.stringify(callOf(next)) === JSON.stringify(callOf(search))) {
      onSame();
    }
    const decode = fields.decode === search.decode
      ? decodeParam
      : fields.decode || "no";
    location.hash = link("messages", { ...Object.fromEntries(chosen), decode });
  };
  return (
    <Form onSubmit={submit}>
      <Field label="Topic" list="topics" required {...bind("topic")} />
      <datalist id="topics">
        {topics.map((name) => <option key={name} value={name} />)}
      </datalist>
      <Field
        label="Partition"
        size="narrow"
        placeholder="all"
        {...bind("partition")}
      />
      <Choice label="Read" of={STARTS} {...bind("from")} value={start} />
      {start === "end" && (
        <Field label="Per partition" {...NUMBER} {...bind("last")} />
      )}
      {start === "offset" && (
        <Field label="Offset" {...NUMBER} {...bind("offset")} />
      )}
      {start === "offset" && (
        <Field
          label="Before offset"
          size="narrow"
          pattern="[0-9]*"
          placeholder="end"
          {...bind("before")}
        />
      )}
      {start === "time" && (
        <Field
          label="Since"
          placeholder={TIME_EXAMPLE}
          required
          {...bind("since")}
        />
      )}
      {start === "time" && (
        <Field label="Until" placeholder="now" {...bind("until")} />
      )}
      {start !== "end" && start !== "live" && (
        <Field label="Find at most" {...NUMBER} {...bind("limit")} />
      )}
      {start !== "live" && (
        <Field label="Look through" {...NUMBER} {...bind("scan")} />
      )}
      <div class="line">
        {fields.topic !== OFFSETS_TOPIC && (
          <>
            <Choice label="Key type" of={TYPES} {...bind("keyType")} />
            <Choice label="Value type" of={TYPES} {...bind("valueType")} />
          </>
        )}
        <Check
          label={fields.topic === OFFSETS_TOPIC
            ? "Decode records"
            : "Decode schemas"}
          {...bind("decode")}
        />
        {search.raw && !isDecoding(fields) && (
          <Check label="Search the stored bytes" {...bind("raw")} />
        )}
        <Check label="Include uncommitted" {...bind("uncommitted")} />
      </div>
      <div class="line">
        <Field
          label="Text"
          placeholder="in key, value or header"
          {...bind("text")}
        />
        <Field
          label="Condition"
          size="wide"
          placeholder="value.order.id == 7 and header.source == web"
          {...bind("where")}
        />
        <button type="submit" class="primary">Search</button>
      </div>
    </Form>
  );
}
