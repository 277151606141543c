// kq broker reload: makes brokers reload their keystores and truststores immediately.
//
// A kq broker reloads all its listeners when a request names a store setting of any
// listener, so the command deletes one that was never set.
//
// Apache Kafka reloads a store when its location is set dynamically, even to the same
// value. If the broker had no such override before, the override is removed at once, so
// that its configuration file applies again.

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import type { Admin } from "../../core/client/admin.ts";
import {
  type ConfigChange,
  type ConfigEntry,
  ConfigSource,
} from "../../core/client/admin/types.ts";
import {
  baseKey,
  listenerPrefix,
  REPLACE_CA_SETTING,
} from "../../core/platform/config/broker/listener_keys.ts";
import { trustStoreIdOf } from "../../core/platform/security/tls/trust_store_id.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import { configEntity } from "../../core/tools/configs/config_entity.ts";

const STORE =
  /^ssl\.((certificate|key|keystore|truststore)\.location|keystore\.key)$/;
const UNUSED_STORE = "listener.name.kq-reload.ssl.key.location";

interface Reloaded {
  readonly files: string[];
  readonly hasKeys: boolean;
  /** Whether the broker has a key that it does not read again. */
  readonly hasFixedKey?: boolean;
  readonly error: KafkaError | null;
}

export default command({
  details: `
    Makes brokers reload the keystores and truststores of their TLS listeners; kq brokers also do
    this automatically within a minute. New connections use the new certificates, and open
    connections are kept. A broker that cannot load its files reports the error and keeps its
    current certificates.`,
  args: [{
    name: "ID",
    doc: "A broker id (default: all)",
    many: true,
    optional: true,
  }],
  flags: { ...dryRunFlags, ...outputFlags, ...connectionFlags },
  permissions: { needs: "AlterConfigs Cluster" },
  noUndo: "put the earlier files back, and reload again",
  examples: [
    "kq broker reload --command-config admin.properties",
    "kq broker reload 2",
  ],
  run: (context, { flags, args }) => {
    const named = args.length === 0 ? null : parseBrokerIds("ID", args.join());
    return withAdmin(context, flags, async (admin) => {
      const running = (await admin.describeCluster()).nodes.map(({ id }) => id);
      const reloadAll = (trigger: string, isDryRun: boolean) =>
        Promise.all(
          (named ?? running).map(async (
            id,
          ): Promise<Reloaded & { id: number; name: string }> => ({
            id,
            name: `broker ${id}`,
            ...running.includes(id)
              ? await reload(admin, id, trigger, isDryRun)
              : {
                files: [],
                hasKeys: false,
                error: new KafkaError(
                  "BROKER_NOT_AVAILABLE",
                  "the broker is not running",
                ),
              },
          })),
        );
      let results = await reloadAll(UNUSED_STORE, flags["dry-run"]);
      // One broker with a new CA would be cut off, but all of them can change to the same CA.
      const newStores = new Set(
        running.map((id) =>
          trustStoreIdOf(
            results.find((result) => result.id === id)?.error?.message ?? "",
          )
        ),
      );
      if (
        newStores.size === 1 && !newStores.has(null) &&
        (await reloadAll(REPLACE_CA_SETTING, true)).every(({ error }) =>
          error === null
        )
      ) {
        context.note(
          "warning: all brokers change their CA in one step; a client or node that does not trust the new CA cannot connect",
        );
        results = await reloadAll(REPLACE_CA_SETTING, flags["dry-run"]);
      }
      for (const { name, hasFixedKey } of results) {
        if (!hasFixedKey) continue;
        context.note(
          `warning: ${name} does not reload ssl.keystore.key: restart it to use a new certificate`,
        );
      }
      await printRows(context.out, flags.output, {
        columns: [{ field: "broker" }, { field: "reloaded" }, {
          field: "files",
        }],
        nameField: "broker",
        rows: results.map(({ id, files, hasKeys, error }) => ({
          broker: id,
          reloaded: error === null && hasKeys && !flags["dry-run"],
          files,
          ...errorField(error),
        })),
      });
      return reportItems(context, results);
    });
  },
});

/** @param trigger The unused setting whose deletion makes a kq broker reload. */
async function reload(
  admin: Admin,
  id: number,
  trigger: string,
  isDryRun: boolean,
): Promise<Reloaded> {
  const resource = configEntity("broker", String(id));
  const [described] = await admin.describeConfigs([resource]);
  if (described.error !== null) {
    return { files: [], hasKeys: false, error: described.error };
  }
  const { entries } = described;
  const alter = async (
    operation: ConfigChange["operation"],
    some: readonly { name: string; value: string }[],
  ) => {
    if (some.length === 0) return null;
    const changes = some.map(({ name, value }) => ({ name, value, operation }));
    return (await admin.incrementalAlterConfigs([{ resource, changes }], {
      validateOnly: isDryRun,
    }))[0].error;
  };
  // Apache Kafka and older kq releases lack this setting, or hide its value.
  if (
    entries.some(({ name, isSensitive }) =>
      name === "ssl.key.location" && !isSensitive
    )
  ) {
    const stores = entries.filter(({ name, source }) =>
      STORE.test(baseKey(name)) && source !== ConfigSource.default
    );
    return {
      files: [...new Set(stores.flatMap(({ value }) => value || []))],
      hasKeys: stores.length > 0,
      error: await alter(
        "delete",
        stores.length > 0 ? [{ name: trigger, value: "" }] : [],
      ),
    };
  }
  const stores = storesOf(entries);
  return {
    files: [...new Set(stores.map(({ value }) => value))],
    hasKeys: stores.length > 0,
    hasFixedKey: entries.some(({ name, source }) =>
      baseKey(name) === "ssl.keystore.key" && source !== ConfigSource.default
    ),
    error: await alter("set", stores) ??
      await alter("delete", stores.filter(({ wasSet }) => !wasSet)),
  };
}

/** The store files of all TLS listeners, each under its listener-specific setting. */
function storesOf(entries: readonly ConfigEntry[]) {
  const entryOf = (key: string) => entries.find(({ name }) => name === key);
  const pairs = (key: string) =>
    (entryOf(key)?.value ?? "").toUpperCase().split(",")
      .map((item) => item.split(":").map((part) => part.trim()));
  const protocols = Object.fromEntries(pairs("listener.security.protocol.map"));
  return pairs("listeners")
    .filter(([listener]) => (protocols[listener] ?? listener).endsWith("SSL"))
    .flatMap(([listener]) =>
      ["ssl.keystore.location", "ssl.truststore.location"].flatMap((key) => {
        const name = listenerPrefix(listener) + key;
        const { value, source } = entryOf(name) ?? entryOf(key) ?? {};
        return value
          ? { name, value, wasSet: source === ConfigSource.dynamicBroker }
          : [];
      })
    );
}
