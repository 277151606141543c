// Keeps a backup from writing to a location that is not its cluster's own. The newest backup
// of a reinstalled cluster or of a clone would hide the real ones.

import type { Admin } from "../../../client/admin.ts";
import { errorOfCode, isUnsupported } from "../../../client/client_error.ts";
import { NO_TOPIC_ID } from "../../../client/metadata.ts";
import { MINUTE_MS } from "../../../platform/base/units.ts";
import {
  type ClaimRegistry,
  type ClaimState,
  COPIED,
  describeMismatch,
  isMismatch,
  StoreClaim,
} from "../../../platform/objects/store_claim.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import {
  alterBackupClaimsRequest,
  alterBackupClaimsResponse,
  describeBackupClaimsRequest,
  describeBackupClaimsResponse,
} from "../../../platform/wire/kafka/messages/store_claims.ts";
import { lineageOf } from "../../../platform/base/topic_lineage.ts";
import { ExitCode } from "../../cli/exit_code.ts";
import { ExitError } from "../../cli/usage_error.ts";
import { UrgentRetryError } from "../../transfer/retries.ts";
import type { BackupState } from "../format/manifest.ts";
import { CLAIMS, type Repository } from "../format/repository.ts";
import { hasName } from "../../inventory/read_errors.ts";

const DESCRIBE_CLAIMS = exchange(
  describeBackupClaimsRequest,
  describeBackupClaimsResponse,
);
const ALTER_CLAIMS = exchange(
  alterBackupClaimsRequest,
  alterBackupClaimsResponse,
);

const RENEW_EVERY_MS = MINUTE_MS;
/** A broker that hangs must not hold up the backup. */
const FINGERPRINT_TIMEOUT_MS = 5000;

/** Which mismatches the user has accepted. They apply only until the first write. */
export interface Takeovers {
  readonly allowsNewCluster: boolean;
  readonly allowsNewLocation?: boolean;
}

export class LocationGuard {
  readonly #admin: Admin;
  readonly #url: string;
  readonly #claim: StoreClaim;
  readonly #takeovers: Takeovers;
  #needsTakeover = false;
  /** `null` before the first write. */
  #renewedMs: number | null = null;
  #isProven = false;
  #inspectedMs = -Infinity;

  constructor(admin: Admin, repository: Repository, takeovers: Takeovers) {
    this.#admin = admin;
    this.#url = repository.url;
    this.#takeovers = takeovers;
    this.#claim = new StoreClaim({
      host: admin.cluster.host,
      store: repository.store,
      folder: CLAIMS,
      url: repository.absoluteUrl,
      registry: clusterRegistry(admin),
    });
  }

  /**
   * Compares the cluster with the state that a backup builds on, and changes nothing.
   *
   * @param topicIds The ids of all the cluster's topics.
   * @throws {ExitError} On a mismatch that the user has not accepted.
   */
  async check(
    base: Pick<BackupState, "clusterId" | "topics">,
    topicIds: readonly string[],
  ): Promise<void> {
    const { clusterId } = this.#admin.cluster.metadata;
    if (base.clusterId !== null && base.clusterId !== clusterId) {
      this.#otherCluster(
        `has backups of cluster ${base.clusterId}, but this is cluster ${clusterId}`,
      );
    }
    const lineages = new Set(topicIds.map(lineageOf));
    const isUnrelated = base.topics.length > 0 &&
      base.topics.every(({ topicId }) =>
        topicId !== NO_TOPIC_ID && !lineages.has(lineageOf(topicId))
      );
    if (this.#renewedMs === null || isUnrelated && !this.#isProven) {
      this.#judge(await this.#claim.inspect());
    }
    if (this.#renewedMs === null && this.#isProven) {
      const { fingerprints, failure } = await readFingerprints(this.#admin);
      if (!this.#claim.recognizes(fingerprints)) {
        if (failure !== null) throw failure;
        this.#otherCluster(COPIED);
      }
    }
    // Apache Kafka keeps no token, so only its topics can show a reinstall.
    if (isUnrelated && !this.#isProven) {
      this.#otherCluster(
        "has backups of topics none of which exists in this cluster",
      );
    }
  }

  /** Call before each write. @throws {ExitError | RetryError} On a mismatch. */
  async beforeWrite(): Promise<void> {
    const nowMs = this.#admin.cluster.host.clock.monotonicMs();
    if (nowMs - (this.#renewedMs ?? -Infinity) < RENEW_EVERY_MS) {
      return this.#judge(await this.#claim.inspect());
    }
    const { fingerprints } = await readFingerprints(this.#admin);
    if (!this.#needsTakeover) {
      this.#judge(await this.#claim.renew(fingerprints));
    }
    if (this.#needsTakeover) await this.#claim.takeOver(fingerprints);
    [this.#needsTakeover, this.#renewedMs] = [false, nowMs];
  }

  /** Notices a location that disappears while there is nothing to write. @throws As `beforeWrite`. */
  async whileIdle(): Promise<void> {
    const nowMs = this.#admin.cluster.host.clock.monotonicMs();
    if (nowMs - this.#inspectedMs < RENEW_EVERY_MS) return;
    this.#judge(await this.#claim.inspect());
    this.#inspectedMs = nowMs;
  }

  #judge(state: ClaimState): void {
    this.#isProven = state === "own";
    if (!isMismatch(state)) return;
    if (state === "foreign") return this.#otherCluster(describeMismatch(state));
    const found = `${this.#url} ${describeMismatch(state)}`;
    // A mount that was there a moment ago may come back.
    if (this.#renewedMs !== null) throw new UrgentRetryError(found);
    this.#needsTakeover = this.#takeovers.allowsNewLocation === true;
    if (this.#needsTakeover) return;
    throw new ExitError(
      ExitCode.REFUSED,
      `${found}: correct the location, or accept it as it is with kq backup create --new-location`,
    );
  }

  #otherCluster(found: string): void {
    this.#needsTakeover = this.#takeovers.allowsNewCluster &&
      this.#renewedMs === null;
    if (this.#needsTakeover) return;
    throw new ExitError(
      ExitCode.REFUSED,
      `${this.#url} ${found}: use another location, or kq backup create ` +
        "--new-cluster if this cluster replaces that one",
    );
  }
}

function isClusterDenied(error: unknown): boolean {
  return hasName(error, "CLUSTER_AUTHORIZATION_FAILED");
}

/** Those of the brokers that respond, and why one does not. */
async function readFingerprints({ cluster }: Admin) {
  const results = await Promise.allSettled(
    [...cluster.metadata.nodes.keys()].map(async (id) => {
      const response = await cluster.callNode(id, DESCRIBE_CLAIMS, {}, {
        deadlineMs: Math.min(
          cluster.deadline(),
          cluster.host.clock.monotonicMs() + FINGERPRINT_TIMEOUT_MS,
        ),
      });
      const error = errorOfCode(response.errorCode, response.errorMessage);
      if (error !== null) throw error;
      return response.fingerprints;
    }),
  );
  return {
    fingerprints: results.flatMap((each) =>
      each.status === "fulfilled" ? each.value : []
    ),
    failure: results.find((each) => each.status === "rejected")?.reason ?? null,
  };
}

export function clusterRegistry({ cluster }: Admin): ClaimRegistry {
  return {
    async read() {
      try {
        const response = await cluster.callAny(DESCRIBE_CLAIMS, {}, {
          deadlineMs: cluster.deadline(),
        });
        const error = errorOfCode(response.errorCode, response.errorMessage);
        if (error !== null) throw error;
        return response;
      } catch (error) {
        if (isUnsupported(error) || isClusterDenied(error)) return null;
        throw error;
      }
    },
    async write(records) {
      try {
        const response = await cluster.callAny(ALTER_CLAIMS, records, {
          deadlineMs: cluster.deadline(),
        });
        const error = errorOfCode(response.errorCode, response.errorMessage);
        if (error !== null) throw error;
        return response.isWritten ? "written" : "conflict";
      } catch (error) {
        // During a rolling upgrade, an older broker may get the request.
        if (isUnsupported(error) || isClusterDenied(error)) return "denied";
        throw error;
      }
    },
  };
}
