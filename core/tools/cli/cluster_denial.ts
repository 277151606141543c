// Adds a command's permissions to a denial on the cluster, which brokers report only as an error code.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { type Permissions, plainPermissions } from "./permissions.ts";

/** Returns other errors, and a denial that has its own explanation, unchanged. */
export function explainClusterDenial(
  error: unknown,
  permissions: Permissions,
): unknown {
  const bare = new KafkaError("CLUSTER_AUTHORIZATION_FAILED");
  const isBare = error instanceof KafkaError && error.code === bare.code &&
    error.message === bare.message;
  if (!isBare || !permissions.needs.includes("Cluster")) return error;
  return new KafkaError(
    bare.errorName,
    `${bare.message} This command needs ${
      plainPermissions(permissions)
    }; see kq acl add.`,
    { cause: error },
  );
}
