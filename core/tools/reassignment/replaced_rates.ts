// Remembers the throttle rates that a command has replaced, and restores them. Kafka stores
// no earlier rates, so only that command can.

import {
  brokerEntity,
  type Configs,
} from "../../replication/controller/reassignment/decide_throttle.ts";
import { configPath } from "../../replication/metadata/znode_layout.ts";

/** A broker's rate that this command has replaced. */
export interface ReplacedRate {
  readonly brokerId: number;
  readonly key: string;
  readonly before: string | undefined;
  readonly value: string;
  /** Whether the broker had moves in progress, to which the earlier rate may have belonged. */
  readonly wasMoving: boolean;
}

export class ReplacedRates {
  /** By `idOf`. */
  readonly #rates = new Map<string, ReplacedRate>();

  get size(): number {
    return this.#rates.size;
  }

  has(brokerId: number, key: string): boolean {
    return this.#rates.has(idOf(brokerId, key));
  }

  /** If a rate is replaced twice, the first replacement counts. */
  remember(rate: ReplacedRate): void {
    const id = idOf(rate.brokerId, rate.key);
    if (!this.#rates.has(id)) this.#rates.set(id, rate);
  }

  /** Adds the earlier rates to the `changed` settings, unless a rate was changed again meanwhile. */
  restore(
    current: Configs,
    changed: Configs,
    isDue: (rate: ReplacedRate) => boolean,
  ): Configs {
    for (const [id, rate] of this.#rates) {
      const path = configPath(brokerEntity(rate.brokerId));
      if (!isDue(rate) || !current.has(path)) continue;
      if (current.get(path)!.get(rate.key) !== rate.value) continue;
      this.#rates.delete(id);
      const isUnused = changed.get(path)?.has(rate.key) === false;
      if (!(rate.wasMoving && isUnused)) {
        changed = withEarlierRate(current, changed, rate);
      }
    }
    return changed;
  }

  /** The operator's own rates that are still replaced. */
  unrestored(): ReplacedRate[] {
    return [...this.#rates.values()].filter(({ before, value, wasMoving }) =>
      before !== undefined && before !== value && !wasMoving
    );
  }
}

/** The `changed` settings, with one rate set back to its earlier value. */
export function withEarlierRate(
  current: Configs,
  changed: Configs,
  { brokerId, key, before }: ReplacedRate,
): Configs {
  const path = configPath(brokerEntity(brokerId));
  const config = new Map(changed.get(path) ?? current.get(path));
  if (before === undefined) config.delete(key);
  else config.set(key, before);
  return new Map(changed).set(path, config);
}

function idOf(brokerId: number, key: string): string {
  return `${brokerId} ${key}`;
}
