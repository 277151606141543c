// What a load does to each record before it sends it. A dry run and the check of a file do the same.

import type { CommandContext } from "../cli/command.ts";
import type { InputPlace } from "../cli/formats/input_place.ts";
import type {
  InputRecord,
  PrintedHeader,
} from "../cli/formats/printed_record.ts";
import type { ExpiryCheck } from "./expiry.ts";
import type { PlainJsonCheck } from "./plain_json.ts";
import type { TombstoneCheck } from "./tombstones.ts";

/** The topic, and what flags set in all its records. */
export interface Target {
  readonly topic: string;
  readonly partition: number | undefined;
  /** If set, the partitions in the input are ignored. */
  readonly partitioner: "key" | "round-robin" | undefined;
  readonly key: Uint8Array | undefined;
  readonly headers: readonly PrintedHeader[];
  readonly isEmptyNull: boolean;
}

export function changedRecord(
  record: InputRecord,
  target: Target,
): InputRecord {
  const { key = record.key, headers, partitioner, isEmptyNull } = target;
  if (
    key === record.key && headers.length === 0 && !isEmptyNull &&
    target.partition === undefined && partitioner === undefined
  ) return record;
  return {
    partition: target.partition ??
      (partitioner === undefined ? record.partition : undefined),
    timestampMs: record.timestampMs,
    wideTimestampMs: record.wideTimestampMs,
    key,
    value: isEmptyNull && record.value?.length === 0 ? null : record.value,
    headers: headers.length === 0
      ? record.headers
      : [...record.headers, ...headers],
  };
}

/** The checks for harm that a record can start. */
export class Checks {
  constructor(
    private readonly expiry: ExpiryCheck,
    private readonly plainJson: PlainJsonCheck,
    readonly tombstones: TombstoneCheck,
  ) {}

  /** Keeps what the user has accepted, and prints further messages in this context. */
  continuedIn(context: CommandContext): this {
    for (const check of [this.expiry, this.plainJson, this.tombstones]) {
      check.continuedIn(context);
    }
    return this;
  }

  /**
   * @returns A promise if the record needs a lookup or the user's consent. It fails without that consent.
   */
  confirm(record: InputRecord, place: InputPlace): Promise<void> | undefined {
    const { timestampMs, key, value, partition } = record;
    const { expiry, plainJson, tombstones } = this;
    const checked = expiry.isSuspect(timestampMs)
      ? expiry.confirm(timestampMs, `${place}`)
      : plainJson.isSuspect(value)
      ? plainJson.confirm(`${place}`, key)
      : value === null && key !== null && partition === undefined &&
          tombstones.isDue
      ? tombstones.check(key, `${place}`)
      : undefined;
    return checked?.then(() => this.confirm(record, place));
  }
}
