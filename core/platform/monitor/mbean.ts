// A server's metrics, as rows under the names of Kafka's and ZooKeeper's MBeans, which
// dashboards, alerts and tools depend on. Every way to read metrics derives from these
// rows.
//
// A row stands for all MBeans that differ only in their subject, such as the size of
// each log. Nothing is registered or stored per partition; values are computed on
// demand.
//
// Source: Kafka documentation, "Monitoring".

import type { Histogram } from "../metrics/histogram.ts";
import type { Meter } from "../metrics/meter.ts";
import { type Keys, parseName } from "./object_name.ts";

/** What the MBeans of a row are about. */
export interface Subjects<T = unknown> {
  /** The keys that tell them apart, in Kafka's order. */
  readonly tags: readonly string[];
  all(): Iterable<T>;
  /** One for each tag. */
  valuesOf(subject: T): readonly string[];
  /** Finds the only subject that can have these values, if there are too many to scan. */
  find?(values: readonly string[]): T | undefined;
}

/** Bytes, as Java's MemoryUsage reports them. */
export type MemoryUsage = Readonly<
  Record<"committed" | "init" | "max" | "used", number>
>;

export type Value = number | string | MemoryUsage;

/** The Java type of each kind of value; a `unit` is given by its name. */
export const JAVA_TYPES = {
  byte: "byte",
  int: "int",
  long: "long",
  double: "double",
  string: "java.lang.String",
  unit: "java.util.concurrent.TimeUnit",
  memory: "javax.management.openmbean.CompositeData",
} as const;

type ValueType = keyof typeof JAVA_TYPES;

export interface Attribute<T = unknown> {
  readonly name: string;
  readonly type: ValueType;
  read(subject: T): Value;
}

export interface MbeanRow<T = unknown> {
  /** Such as `kafka.server`. */
  readonly domain: string;
  /** The keys before the tags, such as `type` and `name`. */
  readonly keys: Keys;
  /** A timer is a histogram and a meter; `plain` has attributes of its own choice. */
  readonly kind: "gauge" | "meter" | "histogram" | "timer" | "plain";
  readonly subjects: Subjects<T>;
  readonly attributes: readonly Attribute<T>[];
}

/** The subjects of a row that is a single MBean. */
export function only<T>(subject: T): Subjects<T> {
  return { tags: [], all: () => [subject], valuesOf: () => [] };
}

/** Subjects, with how the value of each tag is found. */
export function subjects<T>(
  all: () => Iterable<T>,
  tags: Readonly<Record<string, (subject: T) => string | number>>,
  find?: Subjects<T>["find"],
): Subjects<T> {
  const reads = Object.values(tags);
  return {
    tags: Object.keys(tags),
    all,
    valuesOf: (subject) => reads.map((read) => `${read(subject)}`),
    find,
  };
}

/** Functions of a subject, by name. */
export type Reads<T, V> = Readonly<Record<string, (subject: T) => V>>;
/** `Reads`, grouped by the type of their values. */
export type TypedReads<T> = { readonly [V in ValueType]?: Reads<T, Value> };
export type Rates = Omit<Meter, "tick" | "seconds">;

/** By the names of their attributes; as exported to Prometheus. */
export const QUANTILES: Readonly<Record<string, string>> = {
  "50thPercentile": "0.50",
  "75thPercentile": "0.75",
  "95thPercentile": "0.95",
  "98thPercentile": "0.98",
  "99thPercentile": "0.99",
  "999thPercentile": "0.999",
};

/** Builds rows with the same name prefix and subjects. */
export class Rows<T> implements Iterable<MbeanRow> {
  readonly #domain: string;
  readonly #keys: Keys;
  readonly #subjects: Subjects<T>;
  readonly #rows: MbeanRow[] = [];

  /** @param start Such as `kafka.log:type=Log`. */
  constructor(start: string, subjects: Subjects<T>) {
    const { domain, keys } = parseName(start);
    this.#domain = domain;
    this.#keys = Object.fromEntries(keys);
    this.#subjects = subjects;
  }

  [Symbol.iterator](): Iterator<MbeanRow> {
    return this.#rows.values();
  }

  /** One row, with these attributes. */
  plain(reads: TypedReads<T>): this {
    return this.#add("plain", {}, attributesOf(reads));
  }

  /** A row for each name, here and below. */
  gauges(reads: TypedReads<T>): this {
    for (const { name, ...value } of attributesOf(reads)) {
      this.#add("gauge", { name }, [{ name: "Value", ...value }]);
    }
    return this;
  }

  /** @param event What they count, such as `bytes`. */
  meters(event: string, reads: Reads<T, Rates>, unit = "SECONDS"): this {
    return this.#counted(
      "meter",
      reads,
      (of) => rateAttributes(event, unit, of),
    );
  }

  histograms(reads: Reads<T, Histogram>): this {
    return this.#counted("histogram", reads, spreadAttributes);
  }

  timers(reads: Reads<T, Histogram>): this {
    return this.#counted("timer", reads, (of) => [
      ...rateAttributes("calls", "SECONDS", of),
      ...spreadAttributes(of),
      { name: "LatencyUnit", type: "unit", read: () => "MILLISECONDS" },
    ]);
  }

  #counted<M extends Rates>(
    kind: MbeanRow["kind"],
    reads: Reads<T, M>,
    others: (of: (subject: T) => M) => Attribute<T>[],
  ): this {
    for (const [name, of] of Object.entries(reads)) {
      this.#add(kind, { name }, [
        { name: "Count", type: "long", read: (each) => of(each).count },
        ...others(of),
      ]);
    }
    return this;
  }

  #add(kind: MbeanRow["kind"], keys: Keys, attributes: Attribute<T>[]): this {
    this.#rows.push({
      domain: this.#domain,
      keys: { ...this.#keys, ...keys },
      kind,
      subjects: this.#subjects,
      attributes,
    });
    return this;
  }
}

function attributesOf<T>(reads: TypedReads<T>): Attribute<T>[] {
  return Object.entries(reads).flatMap(([type, ofType]) =>
    Object.entries(ofType).map(([name, read]) => ({
      name,
      type: type as ValueType,
      read,
    }))
  );
}

function rateAttributes<T>(
  event: string,
  unit: string,
  of: (subject: T) => Rates,
) {
  return attributesOf<T>({
    string: { EventType: () => event },
    unit: { RateUnit: () => unit },
    double: {
      MeanRate: (each) => of(each).meanRate,
      OneMinuteRate: (each) => of(each).oneMinuteRate,
      FiveMinuteRate: (each) => of(each).fiveMinuteRate,
      FifteenMinuteRate: (each) => of(each).fifteenMinuteRate,
    },
  });
}

function spreadAttributes<T>(of: (subject: T) => Histogram) {
  const quantiles = Object.entries(QUANTILES).map(([name, share]) =>
    [name, (each: T) => of(each).quantile(Number(share))] as const
  );
  return attributesOf<T>({
    double: {
      Min: (each) => of(each).min,
      Max: (each) => of(each).max,
      Mean: (each) => of(each).mean,
      StdDev: (each) => of(each).deviation,
      ...Object.fromEntries(quantiles),
    },
  });
}

/** Sums a value over many items; `true` counts as one. */
export function sumOf<T>(
  all: Iterable<T>,
  amountOf: (each: T) => number | boolean,
): number {
  let sum = 0;
  for (const each of all) sum += Number(amountOf(each));
  return sum;
}
