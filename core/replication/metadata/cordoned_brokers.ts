// Chooses the brokers that get new replicas.
//
//   broker                            gets new replicas
//   all log directories cordoned      never
//   being drained                     if it is live, and there are too few others
//   offline                           if there are too few live ones
//   with a full disk                  if there are too few others, or for its failure domain

import {
  CORDONED_KEY,
  isCordonedDirectory,
} from "../../platform/config/broker/cordoned_directories.ts";
import type { ClusterImage, RegisteredBroker } from "./cluster_image.ts";
import { placesOf, spreadOf } from "./failure_domains.ts";

type Brokers = Pick<ClusterImage, "brokers" | "brokerConfigs">;

/** What placement depends on besides the image. */
export interface PlacementFacts {
  readonly isDiskFull?: (brokerId: number) => boolean;
  /** The registered brokers that are not in the image. */
  readonly offline?: readonly RegisteredBroker[];
}

function isDrained({ brokerConfigs }: Brokers, brokerId: number): boolean {
  return brokerConfigs.get(brokerId)?.get("new.replicas.enable") === "false";
}

/** Whether `cordoned.log.dirs` covers all log directories of a broker. */
export function isFullyCordoned(
  { brokerConfigs }: Brokers,
  { id, directories }: RegisteredBroker,
): boolean {
  if (directories === undefined) return false;
  const entries =
    brokerConfigs.get(id)?.get(CORDONED_KEY)?.split(",").map((entry) =>
      entry.trim()
    ).filter((entry) => entry !== "") ?? directories.cordoned;
  return directories.paths.every((path) => isCordonedDirectory(entries, path));
}

/** Whether a live broker is being drained, or has only cordoned log directories. */
export function isCordoned(image: Brokers, brokerId: number): boolean {
  return isDrained(image, brokerId) ||
    isFullyCordoned(image, image.brokers.get(brokerId)!);
}

/** The brokers to choose replicas from. They can be fewer than the replication factor. */
export function openBrokers(
  image: Brokers,
  replicationFactor: number,
  { isDiskFull = () => false, offline = [] }: PlacementFacts = {},
): RegisteredBroker[] {
  const isLive = ({ id }: RegisteredBroker): boolean => image.brokers.has(id);
  // An offline replica in place of a live one could leave a new partition below min.insync.replicas.
  const hasEnoughLive =
    [...image.brokers.keys()].filter((id) => !isCordoned(image, id)).length >=
      replicationFactor;
  const all = [
    ...image.brokers.values(),
    ...offline.filter(({ id }) => !hasEnoughLive && !isDrained(image, id)),
  ]
    .filter((broker) => !isFullyCordoned(image, broker));
  if (!all.some(isLive)) return [];
  const open = all.filter(({ id }) => !isDrained(image, id));
  const usableCount = open.some(isLive) ? open.length : 0;
  const candidates = usableCount < replicationFactor ? all : open;
  const { of, nodeOf } = placesOf(candidates);
  const placeOf = ({ id }: RegisteredBroker) => ({
    id,
    domain: of.get(id)!,
    node: nodeOf.get(id),
  });
  const scoreOf = (chosen: readonly RegisteredBroker[]): number =>
    [chosen.length, ...spreadOf(chosen.map(placeOf))]
      .reduce((sum, count) => sum + Math.min(count, replicationFactor), 0);
  // These replicas cannot be in the ISR, so a partition gets as few as possible.
  let chosen = candidates;
  for (
    const avoided of [
      ...candidates.filter((broker) => !isLive(broker)),
      ...candidates.filter(({ id }) => isDiskFull(id)),
    ]
  ) {
    const others = chosen.filter((broker) => broker !== avoided);
    if (scoreOf(others) === scoreOf(chosen)) chosen = others;
  }
  return chosen;
}
