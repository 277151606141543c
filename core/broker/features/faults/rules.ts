// Validates fault rules, and decides which requests they affect.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { xxh32 } from "../../../platform/base/xxh32.ts";
import { didYouMean } from "../../../platform/config/did_you_mean.ts";
import { errorTable, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { TOPIC_LISTS } from "./topic_errors.ts";
import type { ActiveFault, FaultRule } from "./types.ts";

/** What a rule can select a request by. */
interface RequestFacts {
  readonly api: string;
  readonly brokerId: number;
  readonly clientId: string;
  /** Only rules that name the client id affect requests between brokers. */
  readonly isFromBroker: boolean;
}

/** Only rules that name them affect these APIs. */
const HANDSHAKE_APIS = ["ApiVersions", "SaslHandshake", "SaslAuthenticate"];

const FIELD_TYPES: Readonly<Record<keyof FaultRule, string>> = {
  error: "string",
  drop: "boolean",
  delayMs: "number",
  when: "string",
  api: "string",
  topic: "string",
  clientId: "string",
  broker: "number",
  skip: "number",
  count: "number",
  probability: "number",
  seed: "number",
};

export function invalid(message: string): never {
  throw new KafkaError("INVALID_REQUEST", message);
}

/** Finds a name regardless of case, dashes and underscores. */
function findName(what: string, text: string, names: readonly string[]) {
  const plain = (name: string) => name.replaceAll(/[-_]/g, "").toLowerCase();
  const hint = () => didYouMean(text, names.map((name) => name.toLowerCase()));
  return names.find((name) => plain(name) === plain(text)) ??
    invalid(`unknown ${what} ${JSON.stringify(text)}${hint()}`);
}

/**
 * Returns the rule with Kafka's spelling of its API and error.
 *
 * @throws {KafkaError} INVALID_REQUEST.
 */
export function checkRule(rule: FaultRule, apis: readonly string[]): FaultRule {
  for (const [field, value] of Object.entries(rule)) {
    const known = Object.keys(FIELD_TYPES);
    if (!known.includes(field)) {
      invalid(`unknown fault option "${field}"${didYouMean(field, known)}`);
    }
    const type: string = FIELD_TYPES[field as keyof FaultRule];
    const actual: string = typeof value;
    if (value === undefined) continue;
    if (actual !== type) invalid(`${field}: expected a ${type}`);
    if (type !== "number" || field === "probability") continue;
    if (!Number.isSafeInteger(value) || value < 0) {
      invalid(`${field}: expected a non-negative integer, got ${value}`);
    }
  }
  const { drop, delayMs, when = "before", probability = 1, topic } = rule;
  const api = rule.api === undefined
    ? undefined
    : findName("API", rule.api, apis);
  const error = rule.error === undefined ? undefined : findName(
    "error",
    rule.error,
    Object.keys(errorTable).filter((name) => name !== "NONE"),
  );
  if (!error && !drop && !delayMs) {
    invalid("a fault needs an error, a delay or a dropped connection");
  }
  if (error && drop) invalid("a dropped connection cannot return an error");
  if (error && !api) invalid("an error needs an API, such as Produce");
  if (when !== "before" && when !== "after") {
    invalid(`when: expected "before" or "after", got "${when}"`);
  }
  if (!(probability >= 0 && probability <= 1)) {
    invalid(`probability: expected a number from 0 to 1, got ${probability}`);
  }
  if (topic !== undefined && api && !(api in TOPIC_LISTS)) {
    const names = Object.keys(TOPIC_LISTS).join(", ");
    invalid(`${api} cannot be selected by topic; these APIs can: ${names}`);
  }
  return { ...rule, api, error, when };
}

interface Entry {
  readonly rule: FaultRule;
  matches: number;
  hits: number;
}

/** The installed rules, in the order in which they were added. */
export class FaultRules {
  readonly #entries = new Map<string, Entry>();

  /** Adding an id again changes nothing: brokers in one process share their rules. */
  add(id: string, rule: FaultRule): void {
    if (this.#entries.has(id)) return;
    this.#entries.set(id, { rule, matches: 0, hits: 0 });
  }

  clear(id?: string): void {
    if (id === undefined) this.#entries.clear();
    else this.#entries.delete(id);
  }

  list(): ActiveFault[] {
    return [...this.#entries].map(([id, { rule, hits }]) => ({
      id,
      ...rule,
      hits,
    }));
  }

  /** Whether a rule could affect the request, depending on its topics. */
  mayAffect(request: RequestFacts): boolean {
    return this.#entries.values().some((entry) => selects(entry, request));
  }

  /** Counts a request, and returns the first rule that affects it. */
  take(
    request: RequestFacts,
    hasTopic: (topic: string) => boolean,
  ): FaultRule | null {
    for (const entry of this.#entries.values()) {
      const { topic, skip = 0, probability = 1, seed = 0 } = entry.rule;
      if (!selects(entry, request)) continue;
      if (topic !== undefined && !hasTopic(topic)) continue;
      if (++entry.matches <= skip) continue;
      const draw = xxh32(encodeUtf8(`${seed}/${entry.matches}`)) >>> 0;
      if (draw / 2 ** 32 >= probability) continue;
      entry.hits++;
      return entry.rule;
    }
    return null;
  }
}

function selects({ rule, hits }: Entry, request: RequestFacts): boolean {
  const { api, clientId, broker = request.brokerId, count = Infinity } = rule;
  return hits < count && broker === request.brokerId &&
    (api ? api === request.api : !HANDSHAKE_APIS.includes(request.api)) &&
    (clientId === undefined
      ? !request.isFromBroker
      : clientId === request.clientId);
}
