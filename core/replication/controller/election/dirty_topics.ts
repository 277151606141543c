// Tracks the topics that the controller must re-examine: those that changed since its
// last pass, so that the cost is proportional to the change. An event that affects all
// topics, such as a broker failure, marks all of them.

import {
  type ClusterImage,
  type TopicImage,
  topicsDelta,
} from "../../metadata/cluster_image.ts";

export class DirtyTopics {
  /** `null` for all. */
  #names: Set<string> | null = null;

  /** Marks all topics. */
  addAll(): void {
    this.#names = null;
  }

  add(names: Iterable<string>): void {
    if (this.#names === null) return;
    for (const name of names) this.#names.add(name);
  }

  /** Adds what differs between two images. */
  addChanges(image: ClusterImage, before: ClusterImage): void {
    if (concernsAll(image, before)) return this.addAll();
    if (this.#names === null) return;
    const { created, changed } = topicsDelta(before, image);
    for (const { name } of created) this.#names.add(name);
    for (const { after } of changed) this.#names.add(after.name);
  }

  /** Returns the marked topics as an image shows them, and clears the marks. */
  take(image: ClusterImage): Iterable<TopicImage> {
    const names = this.#names;
    this.#names = new Set();
    if (names === null) return image.topics.values();
    return [...names].map((name) => image.topics.get(name))
      .filter((topic) => topic !== undefined);
  }
}

function concernsAll(image: ClusterImage, before: ClusterImage): boolean {
  return image.brokers !== before.brokers ||
    image.controllerEpoch !== before.controllerEpoch ||
    image.brokerConfigs !== before.brokerConfigs ||
    image.brokerDefaultConfig !== before.brokerDefaultConfig;
}
