// All ACLs of a cluster, indexed by resource.
//
// Prefixes are looked up by length: a name of 20 characters needs at most 20 lookups,
// however many ACLs there are.

import { type Network, parseNetwork } from "../../base/ip_network.ts";
import { plainAddress } from "./address.ts";
import {
  ANY,
  type PatternType,
  type ResourcePattern,
  type ResourceType,
  resourceTypes,
  type Rule,
} from "./rule.ts";

/** An ACL with its host normalized for comparison. */
export interface KnownRule extends Rule {
  readonly address: string;
  readonly range?: Network | null;
}

/** The ACLs of one pattern. */
export interface Entry extends ResourcePattern {
  readonly rules: readonly KnownRule[];
}

/** The input from which the index is built. */
export interface RulesAbout extends ResourcePattern {
  readonly rules: readonly Rule[];
}

interface Shelf {
  readonly literal: Map<string, Entry>;
  readonly prefixed: Map<string, Entry>;
  /** How many prefixes there are of each length. */
  readonly lengths: Map<number, number>;
}

/** An index of ACLs by resource type and by literal name or prefix. */
export class RuleBook {
  /** Changes with each update, which invalidates cached decisions. */
  version = 0;
  readonly #shelves: Readonly<Record<ResourceType, Shelf>>;

  constructor(entries: Iterable<RulesAbout> = []) {
    this.#shelves = Object.fromEntries(
      Object.keys(resourceTypes).map((type): [string, Shelf] => [type, {
        literal: new Map(),
        prefixed: new Map(),
        lengths: new Map(),
      }]),
    ) as Record<ResourceType, Shelf>;
    for (const entry of entries) this.set(entry, entry.rules);
  }

  /** Replaces all ACLs of exactly this pattern; an empty list removes the pattern. */
  set(pattern: ResourcePattern, rules: readonly Rule[]): void {
    this.version++;
    const { resourceType, name, patternType } = pattern;
    const shelf = this.#shelves[resourceType];
    const entries = entriesOf(shelf, patternType);
    const had = entries.has(name);
    if (rules.length === 0) entries.delete(name);
    else {
      entries.set(name, {
        resourceType,
        name,
        patternType,
        rules: rules.map((rule) => ({
          ...rule,
          address: rule.host === ANY ? ANY : plainAddress(rule.host),
          ...rule.isRange && { range: parseNetwork(rule.host) },
        })),
      });
    }
    if (patternType === "Prefixed") {
      const change = Number(rules.length > 0) - Number(had);
      const count = (shelf.lengths.get(name.length) ?? 0) + change;
      if (count === 0) shelf.lengths.delete(name.length);
      else shelf.lengths.set(name.length, count);
    }
  }

  /** The ACLs of exactly this pattern. */
  rulesOf({ resourceType, name, patternType }: ResourcePattern) {
    const entries = entriesOf(this.#shelves[resourceType], patternType);
    return entries.get(name)?.rules ?? [];
  }

  /** All entries that apply to a name. */
  about(resourceType: ResourceType, name: string): Entry[] {
    const { literal, prefixed, lengths } = this.#shelves[resourceType];
    const found = [literal.get(name)];
    if (name !== ANY) found.push(literal.get(ANY));
    for (const length of lengths.keys()) {
      if (length <= name.length) {
        found.push(prefixed.get(name.slice(0, length)));
      }
    }
    return found.filter((entry) => entry !== undefined);
  }

  /** All entries, or those of one resource type. */
  *entries(resourceType?: ResourceType): Generator<Entry> {
    const types = resourceType === undefined
      ? Object.keys(resourceTypes) as ResourceType[]
      : [resourceType];
    for (const type of types) {
      yield* this.#shelves[type].literal.values();
      yield* this.#shelves[type].prefixed.values();
    }
  }
}

function entriesOf(shelf: Shelf, patternType: PatternType) {
  return patternType === "Literal" ? shelf.literal : shelf.prefixed;
}
