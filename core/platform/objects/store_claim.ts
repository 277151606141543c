// Ties an object store to the cluster that writes to it, with a token that both keep and
// that changes over time. A name or a cluster id cannot do that: a reinstalled cluster, a
// clone and an empty mount point have the same ones.
//
// A renewal adds a random token to the cluster's record, writes it to the store as an empty
// object `SEQUENCE_STORE_TOKEN`, and confirms the sequence number in the record. After a
// crash at any step, the store's newest token is one that the cluster knows.
//
// If a mount disappears during a renewal, the object lands in the wrong store. So a claim
// counts, and is confirmed, only beside the one before it.
//
// A clone knows the token too, until the original renews it. So the record also lists the
// fingerprints of the brokers' disks, which a clone does not have.

import { encodeHex, NO_BYTES } from "../base/bytes.ts";
import type { ClientHost } from "../host/host.ts";
import { type ObjectStore, ObjectStoreError } from "./object_store.ts";

/** What a cluster remembers of one store. */
export interface ClaimRecord {
  readonly storeId: string;
  readonly url: string;
  /** The store has a claim with at least this number; 0 before the first. */
  readonly sequence: number;
  /** Newest first. */
  readonly tokens: readonly string[];
  /** Of the cluster's brokers, the most recently seen first. */
  readonly fingerprints: readonly string[];
}

export interface ClaimRecords {
  /** The most recently used first. */
  readonly records: readonly ClaimRecord[];
  readonly version: number;
}

/** Where a cluster keeps its records. */
export interface ClaimRegistry {
  /** Sees every earlier write. Returns `null` if the cluster keeps no records. */
  read(): Promise<ClaimRecords | null>;
  /** Replaces the records if they still have that version. */
  write(next: ClaimRecords): Promise<"written" | "conflict" | "denied">;
}

export type ClaimState =
  /** Neither side knows the other yet. */
  | "new"
  | "own"
  /** The store is in use, but its writer keeps no record, so it may be any cluster's. */
  | "unverified"
  | ClaimMismatch;

export type ClaimMismatch = keyof typeof MISMATCHES;

const MISMATCHES = {
  foreign: "was last written by another cluster, or by a clone or a newer " +
    "state of this one",
  empty: "is empty, although this cluster has written to it (is a mount " +
    "missing?)",
  outdated: "is an old copy: it lacks what this cluster wrote last",
} as const;

/** The end of a sentence about a store whose record has none of the cluster's fingerprints. */
export const COPIED =
  "was last written from other disks or machines, so this cluster " +
  "is a clone or has been moved";

export function isMismatch(state: ClaimState): state is ClaimMismatch {
  return state in MISMATCHES;
}

/** The end of a sentence that starts with the store's URL. */
export function describeMismatch(mismatch: ClaimMismatch): string {
  return MISMATCHES[mismatch];
}

interface ClaimOptions {
  readonly host: Pick<ClientHost, "randomBytes">;
  readonly store: ObjectStore;
  /** Of the claim objects. */
  readonly folder: string;
  readonly registry: ClaimRegistry;
  /** The cluster expects its one store at any URL. Otherwise, this is the absolute URL. */
  readonly url: string | null;
}

interface Claim {
  readonly key: string;
  readonly sequence: number;
  readonly storeId: string;
  readonly token: string;
}

const CLAIM_NAME = /^(\d{12})_([\da-f]{16})_([\da-f]{16}|none)$/;
/** The token of a writer that cannot keep a record. */
const NO_TOKEN = "none";
const TOKENS_MAX = 8;
const FINGERPRINTS_MAX = 48;
const RECORDS_MAX = 100;
/** A listing beside a renewal must not miss both the old and the new claim. */
const CLAIMS_KEPT = 3;

export class StoreClaim {
  readonly #options: ClaimOptions;
  #known: ClaimRecords | null = null;
  /** As last listed, oldest first. */
  #claims: readonly Claim[] = [];
  /** The store that this process has accepted. */
  #storeId: string | null = null;
  #isDenied = false;

  constructor(options: ClaimOptions) {
    this.#options = options;
  }

  /** The store's token, as last seen. */
  get token(): string | null {
    return newestOf(this.#claims)?.token ?? null;
  }

  get storeId(): string | null {
    return this.#storeId;
  }

  /** As of the last inspection: false if the record lists fingerprints, but none of these. */
  recognizes(fingerprints: readonly string[]): boolean {
    const listed =
      this.#known?.records.find(({ storeId }) => storeId === this.#storeId)
        ?.fingerprints ?? [];
    return listed.length === 0 ||
      fingerprints.some((each) => listed.includes(each));
  }

  /** Adds fingerprints to the record of an inspected store. Returns false after a conflict. */
  enroll(fingerprints: readonly string[]): Promise<boolean> {
    return this.#register(
      this.#storeId!,
      (record) => withFingerprints(record, fingerprints),
    );
  }

  /** Changes nothing. It costs one listing while the store is this cluster's own. */
  async inspect(): Promise<ClaimState> {
    const { registry } = this.#options;
    // The record is read before the listing, so that its sequence number is not too new.
    let before = this.#known ?? await registry.read();
    for (let attempt = 1;; attempt++) {
      const claims = await this.#list(), newest = newestOf(claims);
      let state = this.#judge(before, newest);
      let known = before;
      if (state !== "own" && before !== null) known = await registry.read();
      const hasChanged = known?.version !== before?.version;
      if (hasChanged && attempt < 5) {
        before = known;
        continue;
      }
      if (hasChanged) state = this.#judge(known, newest);
      [this.#known, this.#claims] = [known, claims];
      if (!isMismatch(state)) this.#storeId = newest?.storeId ?? null;
      return state;
    }
  }

  /** Changes the token, unless there is a mismatch. Returns the state before. */
  async renew(fingerprints: readonly string[]): Promise<ClaimState> {
    for (;;) {
      const state = await this.inspect();
      if (isMismatch(state) || await this.#advance(false, fingerprints)) {
        return state;
      }
    }
  }

  /** Makes the store this cluster's own. Every other writer then finds a mismatch. */
  async takeOver(fingerprints: readonly string[]): Promise<void> {
    do await this.inspect(); while (!await this.#advance(true, fingerprints));
  }

  /** During a rolling upgrade, this depends on the broker that responded last. */
  get #canRegister(): boolean {
    return this.#known !== null && !this.#isDenied;
  }

  #judge(known: ClaimRecords | null, newest: Claim | undefined): ClaimState {
    if (newest === undefined) {
      const wasUsed = this.#storeId !== null ||
        this.#recordsHere(known).some(({ sequence }) => sequence > 0);
      return wasUsed ? "empty" : "new";
    }
    const record = known?.records.find((each) =>
      each.storeId === newest.storeId
    );
    if (record && record.sequence > newest.sequence) return "outdated";
    if (record?.tokens.includes(newest.token)) return "own";
    const isSameStore = (this.#storeId ?? newest.storeId) === newest.storeId;
    return isSameStore && (known === null || newest.token === NO_TOKEN)
      ? "unverified"
      : "foreign";
  }

  #recordsHere(known: ClaimRecords | null): ClaimRecord[] {
    const { url } = this.#options;
    return known?.records.filter((each) => url === null || each.url === url) ??
      [];
  }

  /** Returns false if another process has changed the records since `inspect`. */
  async #advance(
    isTakeover: boolean,
    fingerprints: readonly string[],
  ): Promise<boolean> {
    const { host, store, folder } = this.#options;
    const newId = () => encodeHex(host.randomBytes(8));
    const claims = this.#claims, newest = newestOf(claims);
    const storeId = isTakeover
      ? newId()
      // Processes that start on an empty store together agree on its id.
      : newest?.storeId ?? this.#recordsHere(this.#known)[0]?.storeId ??
        newId();
    const sequence = (claims.at(-1)?.sequence ?? 0) + 1;
    let token = newId();
    const isRegistered = await this.#register(storeId, (record) => ({
      ...withFingerprints(record, fingerprints),
      tokens: [...new Set([token, newest?.token ?? token, ...record.tokens])]
        .filter((each) => each !== NO_TOKEN).slice(0, TOKENS_MAX),
    }));
    if (!isRegistered) {
      if (this.#canRegister) return false;
      if (newest !== undefined && !isTakeover) return true;
      token = NO_TOKEN;
    }
    const number = String(sequence).padStart(12, "0");
    const key = `${folder}${number}_${storeId}_${token}`;
    await store.put(key, NO_BYTES);
    const listed = await this.#list();
    if ((newestOf(listed)?.sequence ?? 0) < sequence) {
      throw new ObjectStoreError(
        "unavailable",
        `${store.url} changed while it was being written to (is a mount missing?)`,
      );
    }
    this.#storeId = storeId;
    this.#claims = [...claims, { key, sequence, storeId, token }];
    // After a conflict, the next renewal confirms it.
    await this.#register(storeId, (record) => ({
      sequence: Math.max(sequence, record.sequence),
    }));
    for (const old of claims.slice(0, -CLAIMS_KEPT)) {
      // A store may deny deletions. Old claims do no harm.
      await store.delete(old.key).catch(() => {});
    }
    return true;
  }

  async #register(
    storeId: string,
    change: (record: ClaimRecord) => Partial<ClaimRecord>,
  ): Promise<boolean> {
    const { registry, store, url } = this.#options;
    if (this.#known === null || this.#isDenied) return false;
    const { records: all, version } = this.#known;
    const record = all.find((each) => each.storeId === storeId) ??
      { storeId, url: "", sequence: 0, tokens: [], fingerprints: [] };
    const records = [
      { ...record, ...change(record), url: url ?? store.url },
      ...all.filter((each) => each !== record),
    ].slice(0, url === null ? 1 : RECORDS_MAX);
    const result = await registry.write({ records, version });
    if (result === "denied") this.#isDenied = true;
    else {
      this.#known = result === "written"
        ? { records, version: version + 1 }
        : await registry.read();
    }
    return result === "written";
  }

  async #list(): Promise<Claim[]> {
    const { store, folder } = this.#options;
    return (await Array.fromAsync(store.list(folder))).flatMap(({ key }) => {
      const [, number, storeId, token] =
        CLAIM_NAME.exec(key.slice(folder.length)) ?? [];
      return token ? [{ key, sequence: Number(number), storeId, token }] : [];
    });
  }
}

/** Ignores claims that were meant for another store. */
function newestOf(claims: readonly Claim[]): Claim | undefined {
  const numbers = new Set([0, ...claims.map(({ sequence }) => sequence)]);
  return claims.findLast(({ sequence }) => numbers.has(sequence - 1));
}

/** The change that lists more fingerprints in a record. */
export function withFingerprints(
  record: ClaimRecord,
  added: readonly string[],
): Partial<ClaimRecord> {
  return {
    fingerprints: [...new Set([...added, ...record.fingerprints])].slice(
      0,
      FINGERPRINTS_MAX,
    ),
  };
}
