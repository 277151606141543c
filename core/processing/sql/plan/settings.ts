// `SET 'name'='value'`: the settings that change what queries do.

import { likelyName } from "../likely_name.ts";
import { shown, SqlError } from "../sql_error.ts";

export interface Settings {
  /** `null` if each statement must specify it. */
  readonly keyFormat: string | null;
  readonly valueFormat: string | null;
  readonly wrapsSingleValues: boolean;
  readonly topicPrefix: string;
  /** The most items that COLLECT_LIST and COLLECT_SET keep. */
  functionLimit(name: string): number;
  /** Whether a record without a valid timestamp fails its query. */
  readonly failsWithoutTime: boolean;
  /** Allows a stream without its source's key. */
  readonly keysMayBeLeftOut: boolean;
  /** Whether a join on the expression of the previous join repartitions again. */
  readonly repeatsRepartitions: boolean;
}

const SWITCH = /^(true|false)$/i;
const WHOLE = /^-?\d{1,15}$/;
const ANY = /^/;
/** Without transactions, results need no commit to be read, unless a cache holds them. */
const AT_LEAST_ONCE_COMMIT_MS = "2000";

/** The allowed values and the default of each setting. */
const SETTINGS: Readonly<Record<string, readonly [RegExp, string | null]>> = {
  "auto.offset.reset": [/^(earliest|latest)$/i, null],
  "cache.max.bytes.buffering": [WHOLE, "10000000"],
  "commit.interval.ms": [WHOLE, "100"],
  "kq.sql.extensions": [SWITCH, "false"],
  "kq.sql.repartition.each.join": [SWITCH, "false"],
  "ksql.create.or.replace.enabled": [SWITCH, "true"],
  "ksql.fail.on.deserialization.error": [SWITCH, "false"],
  "ksql.functions.collect_list.limit": [WHOLE, null],
  "ksql.functions.collect_set.limit": [WHOLE, null],
  "ksql.new.query.planner.enabled": [SWITCH, "false"],
  "ksql.output.topic.name.prefix": [ANY, ""],
  "ksql.persistence.default.format.key": [ANY, null],
  "ksql.persistence.default.format.value": [ANY, null],
  "ksql.persistence.wrap.single.values": [SWITCH, "true"],
  "ksql.query.pull.limit.clause.enabled": [SWITCH, "true"],
  "ksql.query.pull.range.scan.enabled": [SWITCH, "true"],
  "ksql.query.pull.stream.enabled": [SWITCH, "true"],
  "ksql.query.pull.table.scan.enabled": [SWITCH, "true"],
  "ksql.query.push.v2.enabled": [SWITCH, "false"],
  "ksql.timestamp.throw.on.invalid": [SWITCH, "false"],
  "max.task.idle.ms": [WHOLE, "0"],
  "num.standby.replicas": [WHOLE, "0"],
  "num.stream.threads": [WHOLE, "1"],
  "processing.guarantee": [
    /^(at_least_once|exactly_once|exactly_once_v2)$/i,
    "exactly_once_v2",
  ],
  "producer.transaction.timeout.ms": [WHOLE, "10000"],
  "replication.factor": [WHOLE, "-1"],
  "watermark.idle.ms": [WHOLE, null],
};

export type SettingTexts = ReadonlyMap<string, string>;

/** All settings that SET accepts. */
export const settingNames: readonly string[] = Object.keys(SETTINGS);

/** A setting's name without the prefix that ksqlDB's users may write. */
export function bareName(name: string): string {
  return name.replace(/^ksql\.streams\./, "");
}

/**
 * Sets a setting, or unsets it with `null`.
 *
 * @throws {SqlError} If there is none of this name, or the value does not fit.
 */
export function changeSetting(
  texts: Map<string, string>,
  { name, value, at = null }: {
    readonly name: string;
    readonly value: string | null;
    readonly at?: number | null;
  },
): void {
  const bare = bareName(name);
  if (!Object.hasOwn(SETTINGS, bare)) {
    throw new SqlError(
      `there is no setting ${shown(name)}${likelyName(bare, settingNames)}`,
      at,
    );
  }
  if (value === null) return void texts.delete(bare);
  const [takes] = SETTINGS[bare];
  if (!takes.test(value)) {
    const wanted = takes === WHOLE
      ? "a whole number"
      : takes.source.slice(2, -2).replaceAll("|", " or ");
    throw new SqlError(`${bare} takes ${wanted}, not ${shown(value)}`, at);
  }
  texts.set(bare, takes === ANY ? value : value.toLowerCase());
}

export function settingText(texts: SettingTexts, name: string): string | null {
  if (name === "commit.interval.ms" && !isExactlyOnce(texts)) {
    return texts.get(name) ?? AT_LEAST_ONCE_COMMIT_MS;
  }
  return texts.get(name) ?? SETTINGS[name]?.[1] ?? null;
}

/** Also for a query without state, because a table may count its output. */
function isExactlyOnce(texts: SettingTexts): boolean {
  return texts.get("processing.guarantee") !== "at_least_once";
}

export function isOn(texts: SettingTexts, name: string): boolean {
  return settingText(texts, name) === "true";
}

export function readSettings(texts: SettingTexts): Settings {
  const text = (name: string) => settingText(texts, name);
  return {
    keyFormat: text("ksql.persistence.default.format.key"),
    valueFormat: text("ksql.persistence.default.format.value"),
    wrapsSingleValues: isOn(texts, "ksql.persistence.wrap.single.values"),
    topicPrefix: text("ksql.output.topic.name.prefix")!,
    functionLimit: (name) =>
      Number(text(`ksql.functions.${name.toLowerCase()}.limit`) ?? Infinity),
    failsWithoutTime: isOn(texts, "ksql.timestamp.throw.on.invalid"),
    keysMayBeLeftOut: isOn(texts, "ksql.new.query.planner.enabled"),
    repeatsRepartitions: isOn(texts, "kq.sql.repartition.each.join"),
  };
}

/** The configuration of the stream application that runs a query. */
export function applicationConfig(texts: SettingTexts): Map<string, string> {
  const text = (name: string) => settingText(texts, name)!;
  const isOnce = isExactlyOnce(texts);
  const same = [
    // Otherwise the application adapts the interval to its load.
    ...!isOnce || texts.has("commit.interval.ms") ? ["commit.interval.ms"] : [],
    "max.task.idle.ms",
    "num.standby.replicas",
    "replication.factor",
    // Their defaults must not override the client settings.
    ...["producer.transaction.timeout.ms", "watermark.idle.ms"].filter((name) =>
      texts.has(name)
    ),
  ];
  return new Map([
    ...same.map((name) => [name, text(name)] as const),
    ["statestore.cache.max.bytes", text("cache.max.bytes.buffering")],
    ["processing.guarantee", isOnce ? "exactly_once_v2" : "at_least_once"],
  ]);
}
