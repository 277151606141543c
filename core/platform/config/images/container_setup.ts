// Translates a container's environment as the start scripts of the common Kafka images do.

import { settingsOfVariables } from "../broker/broker_variables.ts";
import type { Setting } from "../coordinator/coordinator_config_load.ts";
import { type BitnamiSetup, isBitnami, readBitnami } from "./bitnami.ts";
import {
  listenersOfAdvertised,
  readJmxProtection,
  readSecretFiles,
  takeZookeeperSasl,
} from "./confluent.ts";
import { containerDataDirectory } from "./data_directory.ts";
import { isDebezium, readDebezium } from "./debezium.ts";
import { dropEmptyVariables } from "./empty_variables.ts";
import { readListenerMechanisms } from "./listener_mechanisms.ts";
import { type ContainerFiles, itemsOf, Variables } from "./variables.ts";
import {
  readCommandValues,
  readTopics,
  type StartupTopic,
} from "./wurstmeister.ts";

/** What the environment asks of a node. */
export interface ContainerSetup extends BitnamiSetup {
  /** The later one wins. */
  readonly settings: readonly Setting[];
  /** Used if no setting has `listeners`. */
  readonly listeners: string | undefined;
  /** Finds the default of `log.dirs`; `null` outside kq's image. */
  readonly dataDirectory: (() => string) | null;
  /** Whether the process runs in kq's image. */
  readonly isImage: boolean;
  readonly topics: readonly StartupTopic[];
  /** The first voters of a dynamic quorum, as `ID@HOST:PORT:DIRECTORY_ID`. */
  readonly initialControllers: readonly string[];
  readonly remarks: readonly string[];
}

/**
 * @param hasFile Whether a server.properties is given too.
 * @throws {ConfigError} For an invalid variable.
 */
export function containerSetup(
  environment: Iterable<readonly [name: string, text: string]>,
  files: ContainerFiles,
  hasFile = false,
): ContainerSetup {
  const variables = new Variables(environment, files);
  dropEmptyVariables(variables);
  readCommandValues(variables);
  const bitnami = isBitnami(variables) ? readBitnami(variables) : null;
  const debeziumId = !bitnami && !hasFile && isDebezium(variables)
    ? readDebezium(variables)
    : null;
  // A file may restrict the mechanisms further than the variables show.
  if (!hasFile) readListenerMechanisms(variables);
  readSecretFiles(variables);
  readJmxProtection(variables);
  takeZookeeperSasl(variables);
  const topics = [
    ...readTopics(variables, "KAFKA_CREATE_TOPICS"),
    ...debeziumId === null ? [] : readTopics(variables, "CREATE_TOPICS"),
  ];
  const initialControllers = itemsOf(
    variables.take("KAFKA_INITIAL_CONTROLLERS"),
  );
  const isImage = variables.get("KQ_IMAGE") !== undefined;
  const hostName = variables.get("HOSTNAME") ?? "";
  return {
    settings: [...variables.derived, ...settingsOfVariables(variables.rest)],
    // In Bitnami's image the advertised port may be a published one.
    listeners: bitnami
      ? undefined
      : listenersOfAdvertised(variables.get("KAFKA_ADVERTISED_LISTENERS")),
    dataDirectory: isImage
      ? () => containerDataDirectory(files, hostName, debeziumId)
      : null,
    isImage,
    topics,
    users: bitnami?.users ?? [],
    zookeeperLogin: bitnami?.zookeeperLogin ?? null,
    initialControllers,
    remarks: variables.remarks,
  };
}
