// The configuration of a running broker. Its file and command line are fixed; the
// dynamic cluster-wide and per-broker settings change at runtime.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import {
  type BrokerConfigLayers,
  effectiveBrokerConfig,
} from "../../platform/config/broker/broker_layers.ts";
import { withSharedLimits } from "../../platform/config/broker/machine_brokers.ts";
import type { ClusterImage } from "../../replication/metadata/cluster_image.ts";
import { listenerTexts } from "./listener_overrides.ts";
import {
  type MemoryBudgets,
  memoryBudgets,
  withMemoryBudgets,
} from "../../platform/config/broker/memory_budgets.ts";

/** The broker's configuration: its static settings plus the cluster's dynamic ones. */
export class Configuration {
  readonly budgets: MemoryBudgets;
  #layers: BrokerConfigLayers;
  #config: BrokerConfig;
  #texts: ReadonlyMap<string, string>;

  /**
   * @param fixed The settings from the file and the command line.
   * @param systemBytes The memory that the system allows the node.
   */
  constructor(
    fixed: ReadonlyMap<string, string>,
    config: BrokerConfig,
    systemBytes?: number,
  ) {
    this.budgets = memoryBudgets(config, systemBytes);
    this.#layers = { fixed, clusterWide: new Map(), thisBroker: new Map() };
    this.#config = this.#enforced(config);
    this.#texts = fixed;
  }

  /** With this broker's share of the limits of its machine, and the defaults that its memory allows. */
  get config(): BrokerConfig {
    return this.#config;
  }

  /** All settings, as individual listeners read them. */
  get texts(): ReadonlyMap<string, string> {
    return this.#texts;
  }

  /** Makes this broker's stored overrides available to listeners before the first image. */
  foresee(thisBroker: ReadonlyMap<string, string>): void {
    this.#texts = listenerTexts({ ...this.#layers, thisBroker }, this.#config);
  }

  get layers(): BrokerConfigLayers {
    return this.#layers;
  }

  /** Applies an image's dynamic settings for a broker; true if they changed. */
  update(
    image: Pick<ClusterImage, "brokerDefaultConfig" | "brokerConfigs">,
    brokerId: number,
  ): boolean {
    const clusterWide = image.brokerDefaultConfig;
    const thisBroker = image.brokerConfigs.get(brokerId) ?? NO_OVERRIDES;
    const { fixed, ...before } = this.#layers;
    if (
      isSame(clusterWide, before.clusterWide) &&
      isSame(thisBroker, before.thisBroker)
    ) return false;
    this.#layers = { fixed, clusterWide, thisBroker };
    this.#config = this.#enforced(effectiveBrokerConfig(this.#layers));
    this.#texts = listenerTexts(this.#layers, this.#config);
    return true;
  }

  /** Whether the operator has chosen a setting's value. */
  isSet(key: string): boolean {
    return Object.values(this.#layers).some((layer) => layer.has(key));
  }

  #enforced(config: BrokerConfig): BrokerConfig {
    return withMemoryBudgets(
      withSharedLimits(config),
      this.budgets,
      (key) => this.isSet(key),
    );
  }
}

const NO_OVERRIDES: ReadonlyMap<string, string> = new Map();

function isSame(
  one: ReadonlyMap<string, string>,
  other: ReadonlyMap<string, string>,
): boolean {
  if (one === other) return true;
  return one.size === other.size &&
    [...one].every(([key, text]) => other.get(key) === text);
}
