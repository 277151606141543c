// What exactly_once_v2 needs from the settings and the cluster. It is a default, so each
// error also says how to do without it.

import type { Producer } from "../../../client/producer.ts";
import { readProducerSettings } from "../../../client/producer/producer_settings.ts";
import { ConfigError } from "../../../platform/config/config_error.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";

type ClientConfig = ReadonlyMap<string, string>;

export const OR_AT_LEAST_ONCE =
  "or set processing.guarantee=at_least_once, which may repeat results after a crash";
/** One grant on such a prefix covers all SQL queries. */
const SQL_PREFIX = /^(_confluent-ksql-|_kq-sql-)/;

/** @throws {ConfigError} If a client's setting rules out transactions. */
export function checkExactlyOnceSettings(
  consumers: readonly ClientConfig[],
  producer: ClientConfig,
): void {
  const rejected = (key: string, problem: string): ConfigError =>
    new ConfigError(
      `exactly_once_v2 ${problem}: change that setting, ${OR_AT_LEAST_ONCE}`,
      { key },
    );
  for (const config of consumers) {
    if (config.get("isolation.level")?.trim() === "read_uncommitted") {
      throw rejected("isolation.level", "needs isolation.level=read_committed");
    }
  }
  try {
    readProducerSettings(new Map(producer).set("transactional.id", "any"));
  } catch (error) {
    if (!(error instanceof ConfigError) || error.key !== "transactional.id") {
      throw error;
    }
    throw rejected(
      "processing.guarantee",
      error.message.replace("transactional.id: it ", ""),
    );
  }
}

/**
 * Ends the transaction that this instance left open when it died.
 *
 * @throws {KafkaError} With the remedy, if the cluster does not allow the application's transactions.
 */
export async function initTransactions(
  producer: Producer,
  applicationId: string,
  config: ClientConfig,
): Promise<void> {
  try {
    await producer.initTransactions();
  } catch (error) {
    const cause = (error as Error).cause ?? error;
    if (!(cause instanceof KafkaError)) throw error;
    const prefix = SQL_PREFIX.exec(applicationId)?.[0] ?? `${applicationId}-`;
    const problem = cause.errorName === "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"
      ? `needs Write on its transactional ids: run kq acl add USER write --transactional-id ${prefix} --prefix`
      : cause.errorName === "INVALID_TRANSACTION_TIMEOUT"
      ? `needs a transaction timeout of ${
        config.get("transaction.timeout.ms")
      } ms, which the brokers' transaction.max.timeout.ms does not allow: lower commit.interval.ms or transaction.timeout.ms`
      : null;
    if (problem === null) throw error;
    throw new KafkaError(
      cause.errorName,
      `exactly_once_v2 ${problem}, ${OR_AT_LEAST_ONCE}`,
      { cause: error },
    );
  }
}
