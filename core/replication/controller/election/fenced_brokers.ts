// Fenced brokers are registered but not considered alive: those in controlled shutdown,
// and those whose process another broker has proved to have ended.
//
// Their partitions get a new leader wherever another replica is in the ISR. Even if the
// proof was wrong, no record acknowledged with acks=all is lost: the new leader comes
// from the ISR and stops fetching from the old one, whose high watermark then cannot
// advance. So a broker that turns out to be alive is unfenced.

import type { Clock } from "../../../platform/host/host.ts";
import type { ClusterImage } from "../../metadata/cluster_image.ts";

/** Fetches from before a broker's end may be heard of for so long. */
const LATE_NEWS_MS = 5000;

interface Absence {
  /** As it was registered. */
  readonly epoch: number;
  /** `null` if the broker itself has said so. */
  readonly suspectedMs: number | null;
}

export class FencedBrokers {
  readonly #clock: Clock;
  readonly #image: () => ClusterImage;
  readonly #absent = new Map<number, Absence>();

  constructor(clock: Clock, image: () => ClusterImage) {
    this.#clock = clock;
    this.#image = image;
  }

  /** A broker says that it is about to stop. */
  leaves(brokerId: number, epoch: number): void {
    this.#absent.set(brokerId, { epoch, suspectedMs: null });
  }

  /**
   * Reports that a broker's process seems to have ended. @returns Whether this was not
   * known yet.
   */
  suspect(brokerId: number, epoch: number): boolean {
    if (this.#absent.get(brokerId)?.epoch === epoch) return false;
    const suspectedMs = this.#clock.monotonicMs();
    this.#absent.set(brokerId, { epoch, suspectedMs });
    return true;
  }

  /** A suspected broker responds again. @returns Whether it was suspected. */
  clear(brokerId: number): boolean {
    const isSuspected =
      (this.#absent.get(brokerId)?.suspectedMs ?? null) !== null;
    return isSuspected && this.#absent.delete(brokerId);
  }

  /** Those that are still registered as they were. */
  now(brokerId: number): ReadonlySet<number> {
    const { brokers } = this.#image();
    for (const [id, { epoch }] of this.#absent) {
      if (brokers.get(id)?.epoch !== epoch) this.#absent.delete(id);
    }
    const suspects = [...this.#absent].filter(([, { suspectedMs }]) =>
      suspectedMs !== null
    );
    // Where none of several others is to be reached, the fault may be on this side.
    const othersCount = brokers.size - Number(brokers.has(brokerId));
    const isAlone = othersCount > 1 && suspects.length === othersCount;
    const absent = new Set(this.#absent.keys());
    if (isAlone) { for (const [id] of suspects) absent.delete(id); }
    return absent;
  }

  /** Whether a broker that has caught up with a leader may be in sync: who fetches lives. */
  mayJoin(brokerId: number): boolean {
    const absence = this.#absent.get(brokerId);
    if (absence === undefined) return true;
    const { suspectedMs } = absence;
    if (suspectedMs === null) return false;
    if (this.#clock.monotonicMs() < suspectedMs + LATE_NEWS_MS) return false;
    this.#absent.delete(brokerId);
    return true;
  }
}
