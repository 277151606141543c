// Plans a definition against a cluster, has the cluster validate the plan, and carries it out.

import { errorText } from "../cli/item_errors.ts";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { printable } from "../cli/formats/rows.ts";
import { textOf } from "../cli/read_text.ts";
import { ExitError } from "../cli/usage_error.ts";
import {
  type Admin,
  ConfigResourceType,
  type ScramUser,
} from "../../client/admin.ts";
import { asError } from "../../client/client_error.ts";
import {
  ConfigError,
  formatPosition,
} from "../../platform/config/config_error.ts";
import { Secret } from "../../platform/config/secret.ts";
import { sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { minInSyncAfter } from "../configs/topic_alteration.ts";
import { readGroups, readTopics, type TopicState } from "./cluster_state.ts";
import type { Definition, UserDefinition } from "./definition.ts";
import {
  type Change,
  isDenyAcl,
  plan,
  type PlanOptions,
  type Step,
  subjectOf,
} from "./plan.ts";
import { readAcls } from "../access/acls.ts";
import { deniedTopics, requireAlterCluster } from "../access/permissions.ts";
import { Effects, errorsOf } from "../change/effects.ts";
import { isDenied } from "../inventory/read_errors.ts";
import { stateTopics } from "./ownership.ts";
import type { FactorChanges } from "./factor_changes.ts";
import { besideFile } from "../../platform/host/paths.ts";

type Environment = Pick<CommandContext, "host" | "process">;

/** Follows a change of these credentials. The password is `null` if they were deleted. */
export type OnUserChanged = (
  user: ScramUser,
  password: Secret | string | null,
) => Promise<void>;

/** Brokers learn of a change a moment after the controller has accepted it. */
const VISIBLE_TIMEOUT_MS = 5000;
const POLL_MS = 50;
/** They need Alter on the cluster, and their requests cannot be only validated. */
const ACCESS_STEPS: readonly Step["type"][] = [
  "setUser",
  "deleteUser",
  "createAcl",
  "deleteAcl",
];

export function describeChange({ action, kind, name, detail }: Change): string {
  return printable(`${action} ${kind} ${name}${detail && ` (${detail})`}`);
}

/** @throws {ConfigError} If the cluster cannot reach the state that the file defines. */
export async function readPlan(
  admin: Admin,
  file: Definition,
  options: PlanOptions,
): Promise<Change[]> {
  for (const { ids, position } of file.clusters ?? []) {
    const { clusterId } = await admin.describeCluster();
    if (ids.includes(clusterId ?? "")) continue;
    throw new ExitError(
      ExitCode.REFUSED,
      `${
        formatPosition(position)
      } clusterId: connected to cluster ${clusterId}, but the file is for ${
        ids.join(" or ")
      }: check the connection flags`,
    );
  }
  const listed = new Set(file.topics?.map(({ name }) => name));
  const acls = !file.acls ? [] : await readAcls(admin).catch((error) => {
    if (error.errorName !== "SECURITY_DISABLED") throw error;
    if (file.acls!.length === 0) return [];
    throw new ConfigError(
      "acls: the cluster has no authorizer: set authorizer.class.name on its brokers",
      file.acls![0],
    );
  });
  const topics = file.topics
    ? await readTopics(admin, (name) => listed.has(name))
    : new Map<string, TopicState>();
  if (options.prune) {
    for (const name of await stateTopics(admin, [...topics.keys()])) {
      topics.set(name, { ...topics.get(name)!, isInternal: true });
    }
  }
  return plan(file, {
    topics,
    groups: file.groups
      ? await readGroups(
        admin,
        options.prune ? null : file.groups.map(({ name }) => name),
      )
      : new Map(),
    users: file.users ? await admin.listUsers() : [],
    acls,
    quotas: file.quotas ? await admin.describeQuotas() : [],
  }, options);
}

/** Validates and applies one plan. */
export class Execution {
  readonly #passwords = new Map<string, Secret>();
  #appliedCount = 0;
  #effects = new Effects();

  constructor(
    private readonly environment: Environment,
    private readonly admin: Admin,
    private readonly changes: readonly Change[],
    private readonly factors?: FactorChanges,
  ) {}

  /** Reads the passwords, and asks the cluster whether it would accept the changes. */
  async validate(): Promise<void> {
    for (const { step: { user } } of this.#of("setUser")) {
      this.#passwords.set(user.name, readPassword(this.environment, user));
    }
    await this.askCluster();
  }

  /** The part of `validate` that needs no passwords. */
  async askCluster(): Promise<void> {
    await this.#changeTopics(true);
    await this.#changeGroups(true);
    const { admin } = this;
    await this.#batch(
      this.changes.filter(({ step }) => ACCESS_STEPS.includes(step.type)),
      true,
      (all) => requireAlterCluster(admin).then(() => all.map(() => null)),
    );
    await this.#changeQuotas(true);
    await this.#batch(this.#of("deleteTopic"), true, async (all) => {
      const names = all.map(({ name }) => name);
      const denied = await deniedTopics(admin, "Delete", names);
      return names.map((name) => denied.get(name) ?? null);
    });
  }

  /** Stops at the first rejection. Deletions come last, ACLs the very last: they may be the caller's own. */
  async apply(
    effects = new Effects(),
    onUserChanged?: OnUserChanged,
  ): Promise<void> {
    this.#effects = effects;
    const { admin } = this;
    await this.#changeTopics(false);
    await this.#changeGroups(false);
    await this.#each(
      this.#of("setUser"),
      async ({ step: { user } }) => {
        const password = this.#passwords.get(user.name)!;
        const [{ error }] = await admin.setPasswords([{ ...user, password }]);
        if (error === null) await onUserChanged?.(user, password);
        return error;
      },
    );
    // Deny ACLs are created first and deleted last, so that a partial run grants nothing extra.
    for (const denies of [true, false]) {
      await this.#batch(
        this.#of("createAcl").filter((change) => isDenyAcl(change) === denies),
        false,
        (all) => admin.createAcls(all.map(({ step }) => step.entry)),
      );
    }
    await this.#changeQuotas(false);
    await this.#batch(
      this.#of("deleteTopic"),
      false,
      (all) => admin.deleteTopics(all.map(({ name }) => name)).then(errorsOf),
    );
    await this.#each(
      this.#of("deleteUser"),
      async ({ step: { user } }) => {
        const [{ error }] = await admin.deleteUsers([user]);
        if (error === null) await onUserChanged?.(user, null);
        return error;
      },
    );
    const deletions = this.#of("deleteAcl").toSorted((a, b) =>
      Number(isDenyAcl(a)) - Number(isDenyAcl(b))
    );
    await this.#each(deletions, async ({ step: { entry } }) => {
      const [result] = await admin.deleteAcls({
        resourceTypeFilter: entry.resourceType,
        resourceNameFilter: entry.resourceName,
        patternTypeFilter: entry.resourcePatternType,
        principalFilter: entry.principal,
        hostFilter: entry.host,
        operation: entry.operation,
        permissionType: entry.permissionType,
      });
      return result?.error ?? null;
    });
  }

  async #changeQuotas(validateOnly: boolean): Promise<void> {
    for (const change of this.#of("setQuota")) {
      const { entity, values } = change.step;
      await this.#batch([change], validateOnly, async () => {
        await this.admin.alterQuotas(entity, values, { validateOnly });
        return [null];
      });
    }
  }

  #changeGroups(validateOnly: boolean): Promise<void> {
    return this.#batch(
      this.#of("configureGroup"),
      validateOnly,
      (all) =>
        this.admin.incrementalAlterConfigs(
          all.map(({ name, step }) => ({
            resource: { type: ConfigResourceType.group, name },
            changes: step.changes,
          })),
          { validateOnly },
        ).then(errorsOf),
    );
  }

  async #changeTopics(validateOnly: boolean): Promise<void> {
    const { admin } = this;
    const options = { validateOnly };
    await this.#batch(
      this.#of("createTopic"),
      validateOnly,
      (all) =>
        admin.createTopics(
          all.map(({ name, step: { topic } }) => ({
            name,
            partitionCount: topic.partitions?.count,
            replicationFactor: topic.replicationFactor?.count,
            configs: Object.fromEntries(
              [...topic.config].map(([key, { text }]) => [key, text]),
            ),
          })),
          options,
        ).then(errorsOf),
    );
    await this.#batch(
      this.#of("configure"),
      validateOnly,
      (all) =>
        admin.incrementalAlterConfigs(
          all.map(({ name, step }) => ({
            resource: { type: ConfigResourceType.topic, name },
            changes: step.changes,
          })),
          options,
        ).then(errorsOf),
    );
    await this.#batch(
      this.#of("addPartitions"),
      validateOnly,
      (all) =>
        admin.createPartitions(
          all.map(({ name, step }) => ({ name, partitionCount: step.count })),
          options,
        ).then(errorsOf),
    );
    await (validateOnly ? this.#planFactors() : this.#startFactors());
  }

  async #planFactors(): Promise<void> {
    const settings = new Map(
      this.#of("configure").map(({ name, step }) => [name, step.changes]),
    );
    const requests = await Promise.all(
      this.#of("setReplicas").map(async (change) => ({
        change,
        factor: change.step.count,
        // The settings change first.
        minInSync: await minInSyncAfter(
          this.admin,
          [change.name],
          settings.get(change.name) ?? [],
        ),
      })),
    );
    for (
      const alike of Map.groupBy(
        requests,
        ({ factor, minInSync }) => `${factor} ${minInSync}`,
      ).values()
    ) {
      const [{ factor, minInSync }] = alike;
      const group = alike.map(({ change }) => change);
      const names = group.map(({ name }) => name);
      const error = this.factors === undefined
        ? new Error(
          "this needs a reassignment: run kq apply on the running cluster",
        )
        : await this.factors.plan({ names, factor, minInSync }).then(
          () => null,
          asError,
        );
      this.#conclude(group, group.map(() => error), true);
    }
  }

  async #startFactors(): Promise<void> {
    const changes = this.#of("setReplicas");
    if (changes.length === 0) return;
    const errors = await this.factors!.start(this.#effects).catch(asError);
    this.#conclude(
      changes,
      changes.map(({ name }) =>
        errors instanceof Error ? errors : errors.get(name) ?? null
      ),
      false,
    );
  }

  #of<T extends Step["type"]>(type: T) {
    return this.changes.filter(({ step }) => step.type === type) as Change<
      Step & { type: T }
    >[];
  }

  async #each<C extends Change>(
    changes: readonly C[],
    send: (change: C) => Promise<Error | null>,
  ): Promise<void> {
    for (const change of changes) {
      await this.#batch([change], false, async () => [await send(change)]);
    }
  }

  async #batch<C extends Change>(
    changes: readonly C[],
    validateOnly: boolean,
    send: (changes: readonly C[]) => Promise<(Error | null)[]>,
  ): Promise<void> {
    if (changes.length === 0) return;
    const sending = validateOnly
      ? send(changes)
      : this.#effects.track(changes.map(subjectOf), () =>
        send(changes), (errors) =>
        errors);
    const errors = await sending.catch((error) => {
      if (error instanceof KafkaError) return changes.map(() => error);
      throw error;
    });
    this.#conclude(changes, errors, validateOnly);
  }

  /** @throws {ExitError} For the first error. */
  #conclude(
    changes: readonly Change[],
    errors: readonly (Error | null)[],
    validateOnly: boolean,
  ): void {
    if (!validateOnly) {
      this.#appliedCount += errors.filter((error) => error === null).length;
    }
    const index = errors.findIndex((error) => error !== null);
    if (index < 0) return;
    const { action, kind, name } = changes[index];
    const position = positionOf(changes[index], errors[index]!);
    throw new ExitError(
      ExitCode.FAILED,
      `${
        position ? `${formatPosition(position)} ` : ""
      }cannot ${action} ${kind} ${name}: ${errorText(errors[index]!)}; ` +
        `${this.#appliedCount} of ${this.changes.length} changes were applied` +
        (validateOnly && isDenied(errors[index])
          ? "; for only a preview without this permission, use --plan-only"
          : ""),
    );
  }
}

/** The line of the setting that the error names, or else that of the item. */
function positionOf({ step, position }: Change, error: Error) {
  const config = "topic" in step
    ? step.topic.config
    : "group" in step
    ? step.group?.config
    : undefined;
  if (config === undefined) return position;
  if (
    "topic" in step &&
    error instanceof KafkaError &&
    error.errorName === "INVALID_REPLICATION_FACTOR"
  ) {
    return step.topic.replicationFactor?.position ?? position;
  }
  const key = error.message.match(/[\w-]+(\.[\w-]+)*/g)?.find((word) =>
    config.has(word)
  );
  return key === undefined ? position : config.get(key)!.position;
}

/** A relative path starts at the directory of the definition file. */
function readPassword(
  { host, process: own }: Environment,
  { password }: UserDefinition,
): Secret {
  const { from, name, position } = password;
  const path = besideFile(position.source, name);
  try {
    const text = from === "env"
      ? own.env(name)
      : textOf(host.readFile(path), path).replace(/\r?\n$/, "");
    if (!text) {
      throw new Error(
        from === "env" ? `the variable ${name} is not set` : `${path} is empty`,
      );
    }
    if (/[\r\n\0]/.test(text)) {
      throw new Error(`${name} has more than one line`);
    }
    return new Secret(text);
  } catch (error) {
    throw new ConfigError(`password: ${asError(error).message}`, { position });
  }
}

/**
 * Waits briefly until the changes can be read back, so that the next command sees them.
 *
 * @param skippedCount How many changes of the plan were left out.
 */
export async function awaitVisible(
  admin: Admin,
  file: Definition,
  skippedCount = 0,
): Promise<void> {
  const { clock } = admin.cluster.host;
  const deadlineMs = clock.monotonicMs() + VISIBLE_TIMEOUT_MS;
  while (clock.monotonicMs() < deadlineMs) {
    const rest = await readPlan(admin, file, {}).catch(() => null);
    if (rest !== null && rest.length <= skippedCount) return;
    await sleep(clock, POLL_MS);
  }
}

/**
 * For `--apply`: logs the plan and applies it. Never deletes.
 *
 * @param mustSkip Selects the validated changes to leave out. A new cluster has none.
 */
export async function applyAtStartup(
  environment: Environment,
  admin: Admin,
  file: Definition,
  mustSkip?: (change: Change) => Promise<boolean>,
): Promise<void> {
  const planned = await readPlan(admin, file, {});
  if (planned.length === 0) return;
  let execution = new Execution(environment, admin, planned);
  await execution.validate();
  const skips = await Promise.all(planned.map((change) => mustSkip?.(change)));
  const changes = planned.filter((_, index) => !skips[index]);
  if (changes.length < planned.length) {
    execution = new Execution(environment, admin, changes);
    await execution.validate();
  }
  environment.process.writeStderr(
    encodeUtf8(changes.map((change) => `${describeChange(change)}\n`).join("")),
  );
  await execution.apply();
  await awaitVisible(admin, file, planned.length - changes.length);
}
