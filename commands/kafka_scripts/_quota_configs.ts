// The entities of kafka-configs.sh that have quotas or SCRAM credentials: users, clients and IPs.

import { formatJavaDouble } from "../../core/platform/base/java_double.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { ScramCredentialInfo } from "../../core/client/admin/types.ts";
import { Secret } from "../../core/platform/config/secret.ts";
import {
  SCRAM_ITERATIONS_MIN,
  scramMechanism,
} from "../../core/platform/security/sasl/scram_credential.ts";
import type { UserZnodes } from "../../core/broker/auth/user_znodes.ts";
import { expectAll } from "./_script.ts";

/** `name` is `null` for the default entity, and undefined for all. */
export interface Entity {
  readonly type: string;
  readonly name: string | null | undefined;
}

/** By entity type: its name in the protocol, and in the output. */
export const QUOTA_TYPES: Readonly<Record<string, readonly [string, string]>> =
  {
    users: ["user", "user-principal"],
    clients: ["client-id", "client-id"],
    ips: ["ip", "ip"],
  };

/** The order in which Kafka prints quotas. */
const ORDER = [
  "consumer_byte_rate",
  "controller_mutation_rate",
  "request_percentage",
  "producer_byte_rate",
];

/** An entity in the output of `--zookeeper`, such as `user-principal 'app', default client-id`. */
export function zookeeperEntityText(entities: readonly Entity[]): string {
  // The user comes before the client.
  return entities.toSorted((a, b) => a.type < b.type ? 1 : -1).map(
    ({ type, name }) => {
      const kind = QUOTA_TYPES[type]?.[1] ??
        (type === "topics" ? "topic" : type);
      return name === null ? `default ${kind}` : `${kind} '${name}'`;
    },
  ).join(", ");
}

export async function describeQuotas(
  { out }: CommandContext,
  admin: Admin,
  entities: readonly Entity[],
  isLegacy: boolean,
): Promise<void> {
  const zookeeperLines = new Map<string, string[]>();
  const addToLine = (entity: readonly Entity[], items: readonly string[]) => {
    const text = zookeeperEntityText(entity);
    zookeeperLines.set(text, [...zookeeperLines.get(text) ?? [], ...items]);
  };
  for (const { entity, values } of await admin.describeQuotas()) {
    const isMatch = entity.length === entities.length &&
      entities.every(({ type, name }) =>
        entity.some(({ entityType, entityName }) =>
          entityType === QUOTA_TYPES[type][0] &&
          (name === undefined || name === entityName)
        )
      );
    if (!isMatch) continue;
    if (isLegacy) {
      addToLine(
        entities.map(({ type }) => ({
          type,
          name: entity.find((each) =>
            each.entityType === QUOTA_TYPES[type][0]
          )!.entityName,
        })),
        Object.entries(values).map((pair) => pair.join("=")),
      );
      continue;
    }
    const names = Object.values(QUOTA_TYPES).flatMap(([type, shown]) =>
      entity.filter(({ entityType }) => entityType === type)
        .map(({ entityName }) =>
          entityName === null
            ? `the default ${shown}`
            : `${shown} '${entityName}'`
        )
    );
    const quotas = Object.keys(values).sort((a, b) =>
      ORDER.indexOf(a) - ORDER.indexOf(b)
    )
      .map((key) => `${key}=${formatJavaDouble(values[key])}`);
    await out.line(
      `Quota configs for ${names.join(", ")} are ${quotas.join(", ")}`,
    );
  }
  const [{ type, name }] = entities;
  const isUsers = entities.length === 1 && type === "users";
  for (const user of isUsers ? await admin.listUsers() : []) {
    if (name !== undefined && name !== user.name) continue;
    const credentials = user.credentials.map(({ mechanism, iterations }) =>
      `${mechanism}=iterations=${iterations}`
    );
    if (isLegacy) {
      addToLine([{ type, name: user.name }], credentials);
      continue;
    }
    await out.line(
      `SCRAM credential configs for user-principal '${user.name}' are ${
        credentials.join(", ")
      }`,
    );
  }
  for (const [entity, items] of zookeeperLines) {
    await out.line(`Configs for ${entity} are ${items}`);
  }
}

/** @param changes `null` deletes. */
export async function alterQuotas(
  admin: Admin,
  entities: readonly Entity[],
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const quotas = new Map<string, number | null>();
  for (const [key, value] of changes) {
    if (scramMechanism(key) !== undefined) continue;
    if (
      value !== null && (value.trim() === "" || !Number.isFinite(Number(value)))
    ) {
      throw new UsageError(
        `${key}: expected a number, got ${JSON.stringify(value)}`,
      );
    }
    quotas.set(key, value === null ? null : Number(value));
  }
  await alterCredentials(
    {
      setPasswords: (passwords) => admin.setPasswords(passwords),
      delete: (users) => admin.deleteUsers(users),
    },
    entities,
    changes,
  );
  if (quotas.size === 0) return;
  await admin.alterQuotas(
    entities.map(({ type, name }) => ({
      entityType: QUOTA_TYPES[type][0],
      entityName: name ?? null,
    })),
    quotas,
  );
}

/** Applies the changes that are SCRAM credentials. */
export async function alterCredentials(
  users: Pick<UserZnodes, "setPasswords" | "delete">,
  entities: readonly Entity[],
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const credentials = [...changes].filter(([key]) =>
    scramMechanism(key) !== undefined
  ) as [ScramCredentialInfo["mechanism"], string | null][];
  const [{ type, name }] = entities;
  if (
    credentials.length > 0 && (entities.length > 1 || type !== "users" || !name)
  ) {
    throw new UsageError("SCRAM credentials belong to one named user");
  }
  // One request may name a user only once.
  for (const [mechanism, value] of credentials) {
    const [, iterations = SCRAM_ITERATIONS_MIN, password] =
      /^(?:iterations=(\d+),)?password=(.*)$/s.exec(value ?? "") ?? [];
    if (value !== null && password === undefined) {
      throw new UsageError(
        `${mechanism}: expected [iterations=N,password=TEXT]`,
      );
    }
    const user = {
      name: name!,
      credentials: [{ mechanism, iterations: Number(iterations) }],
    };
    expectAll(
      await (value === null
        ? users.delete([user])
        : users.setPasswords([{ ...user, password: new Secret(password) }])),
    );
  }
}
