// The share sessions of one broker: the partitions that each member fetches here.
//
//   epoch 0    opens a session, or replaces the member's previous one
//   epoch n    continues it; ShareFetch and ShareAcknowledge share the counter
//   epoch -1   closes it
//
// A session also ends with the connection that last used it.
//
// Source: KIP-932.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";

export const INITIAL_EPOCH = 0;
export const FINAL_EPOCH = -1;
const EPOCH_MAX = 0x7fff_ffff;

export interface SessionPartition {
  readonly topicId: string;
  readonly partition: number;
  /** The error last reported for it, which is no reason to respond at once again. */
  errorCode: number;
}

export class ShareSession {
  /** By `partitionKey`. */
  readonly partitions = new Map<string, SessionPartition>();
  /** The epoch that the next request must have. */
  epoch = 1;
  /** False once it was closed or replaced; its waiting fetch then acquires nothing. */
  isOpen = true;

  constructor(
    readonly groupId: string,
    readonly memberId: string,
    public connectionId: number,
  ) {}

  /** Adds a partition; returns whether it is new. */
  add(topicId: string, partition: number): boolean {
    const key = partitionKey(topicId, partition);
    if (this.partitions.has(key)) return false;
    this.partitions.set(key, { topicId, partition, errorCode: 0 });
    return true;
  }

  forget(topicId: string, partition: number): void {
    this.partitions.delete(partitionKey(topicId, partition));
  }
}

export function partitionKey(topicId: string, partition: number): string {
  return `${topicId}:${partition}`;
}

/** Who sends a request in a session. */
export interface SessionCaller {
  readonly groupId: string;
  readonly memberId: string;
  readonly connectionId: number;
}

export class ShareSessions {
  readonly #sessions = new Map<string, ShareSession>();

  get size(): number {
    return this.#sessions.size;
  }

  all(): Iterable<ShareSession> {
    return this.#sessions.values();
  }

  /** @throws {KafkaError} SHARE_SESSION_LIMIT_REACHED. */
  open(caller: SessionCaller, sizeMax: number): ShareSession {
    const previous = this.#sessions.get(sessionKey(caller));
    if (previous !== undefined) this.close(previous);
    if (this.size >= sizeMax) {
      throw new KafkaError(
        "SHARE_SESSION_LIMIT_REACHED",
        `This broker has ${this.size} share sessions, the limit of group.share.max.share.sessions.`,
      );
    }
    const session = new ShareSession(
      caller.groupId,
      caller.memberId,
      caller.connectionId,
    );
    this.#sessions.set(sessionKey(caller), session);
    return session;
  }

  /**
   * Finds the session of a request and advances its epoch. After the final epoch the
   * caller closes it.
   *
   * @throws {KafkaError} SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH.
   */
  resume(caller: SessionCaller, epoch: number): ShareSession {
    if (epoch === INITIAL_EPOCH) {
      throw new KafkaError(
        "INVALID_SHARE_SESSION_EPOCH",
        "Only a ShareFetch request can open a share session.",
      );
    }
    const session = this.#sessions.get(sessionKey(caller));
    if (session === undefined) throw new KafkaError("SHARE_SESSION_NOT_FOUND");
    if (epoch === FINAL_EPOCH) return session;
    if (epoch !== session.epoch) {
      throw new KafkaError(
        "INVALID_SHARE_SESSION_EPOCH",
        `The share session expects epoch ${session.epoch}, not ${epoch}.`,
      );
    }
    session.epoch = epoch === EPOCH_MAX ? 1 : epoch + 1;
    session.connectionId = caller.connectionId;
    return session;
  }

  close(session: ShareSession): void {
    session.isOpen = false;
    this.#sessions.delete(sessionKey(session));
  }
}

function sessionKey({ groupId, memberId }: SessionCaller): string {
  return `${groupId.length}:${groupId}${memberId}`;
}
