// Plants an error in the responses that clients receive. A site is a field for an error code,
// such as `Fetch.responses.partitions.errorCode`; the message schemas provide them all.

import { KafkaConnection } from "../../../platform/rpc/client.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  type Fields,
  fullField,
  hasField,
} from "../../../platform/wire/kafka/schema.ts";

/** A permanent error that no client treats specially. */
const PLANTED = ErrorCode.POLICY_VIOLATION;
/** Matches a report of it. */
export const PLANTED_TEXT =
  /POLICY_VIOLATION|PolicyViolation|policy of the cluster/;
/** The listeners of a `CommandCluster` that brokers do not use. */
const CLIENT_LISTENER = /:9093$|^west:/;

/** Why a new topic's settings are not listed, and the result of an earlier compaction. */
const NO_FAILURE = /^(topicConfig|request)ErrorCode$/;

type Struct = Record<string, unknown>;

export class ErrorPlanter implements Disposable {
  /** The sites of all responses so far. */
  readonly seen: Set<string> = new Set();
  /** Whether a response has had the error. */
  hasStruck = false;
  readonly #sendAs = KafkaConnection.prototype.sendAs;

  /** @param site Gets the error from now on; `null` only observes. */
  constructor(public site: string | null) {
    const sendAs = this.#sendAs, visit = this.#visit.bind(this);
    KafkaConnection.prototype.sendAs = async function (
      this: KafkaConnection,
      ...call: Parameters<typeof sendAs>
    ) {
      const [api, version] = call;
      const response = await sendAs.apply(this, call);
      if (response && CLIENT_LISTENER.test(this.address)) {
        visit(api.name, api.response.fields, version, response);
      }
      return response;
    } as typeof sendAs;
  }

  [Symbol.dispose](): void {
    KafkaConnection.prototype.sendAs = this.#sendAs;
  }

  #visit(path: string, fields: Fields, version: number, struct: Struct): void {
    for (const name in fields) {
      const field = fullField(fields[name]), site = `${path}.${name}`;
      if (!hasField(field, version)) continue;
      if ("array" in field && typeof field.array === "object") {
        for (const item of struct[name] as Struct[] | null ?? []) {
          this.#visit(site, field.array, version, item);
        }
      } else if (/errorCode$/i.test(name) && !NO_FAILURE.test(name)) {
        this.seen.add(site);
        if (site === this.site) this.#strike(struct, name);
      }
    }
  }

  /** As from a broker, the error comes without data. */
  #strike(struct: Struct, name: string): void {
    this.hasStruck = true;
    struct[name] = PLANTED;
    for (const key in struct) {
      if (Array.isArray(struct[key])) struct[key] = [];
      else if (/^records$|errorMessage$/i.test(key)) struct[key] = null;
    }
  }
}
