// kq kraft export

import {
  brokerConfigFlags,
  namedBrokerConfig,
} from "../../core/tools/servers/broker_config.ts";
import {
  exportNode,
  type ExportResult,
} from "../../core/broker/adoption/export_node.ts";
import {
  type ExportedSnapshot,
  ExportError,
} from "../../core/broker/adoption/export_snapshot.ts";
import { describeImage } from "../../core/broker/adoption/inspect_node.ts";
import { retiredBrokerFolders } from "../../core/broker/lifecycle/retired_brokers.ts";
import { localNode } from "../../core/broker/adoption/local_node.ts";
import { openEnsemble } from "../../core/broker/adoption/open_node.ts";
import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { javaLogins } from "../../core/tools/cli/jaas_file.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { type Disk, HostError } from "../../core/platform/host/host.ts";
import { readWhole } from "../../core/platform/host/replace_file.ts";
import {
  KAFKA_RELEASES,
  METADATA_VERSION,
  releaseOf,
} from "../../core/log/metadata_log/feature_levels.ts";
import { MetadataLogError } from "../../core/log/metadata_log/read_log.ts";
import { parseSnapshotName } from "../../core/log/metadata_log/snapshot_file.ts";
import { dryRunFlags } from "../../core/tools/cli/args/flags.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

const TIMEOUT_MS = 120_000;
const HINT_MS = 10_000;

export default command({
  details: `
    Prepares a stopped kq node so that Apache Kafka starts on its data in KRaft mode. Stop all
    nodes, then run it on each of them, and on all voters at the same time: they form their quorum
    once more to agree on the metadata. If it is interrupted, run it again. kq broker start adopts
    the data again.`,
  args: [{ name: "FILE", doc: "The node's server.properties", optional: true }],
  flags: {
    ...brokerConfigFlags,
    ...dryRunFlags,
    "release-version": {
      kind: "choice",
      of: KAFKA_RELEASES,
      value: "RELEASE",
      doc:
        "Raise the feature levels to this release's (default: as adopted, or 3.9)",
    },
    snapshot: {
      kind: "text",
      value: "FILE",
      doc: "Use the .checkpoint file of an exported voter; needs no quorum",
    },
    timeout: {
      kind: "duration",
      value: "TIME",
      doc: "How long to wait for the other voters (default 2m)",
    },
  },
  permissions: null,
  noUndo: "copy the data directory before you change it",
  examples: [
    "kq kraft export server.properties",
    "kq kraft export server.properties --release-version 4.4",
  ],
  run: async (context, { flags, args }) => {
    const { host, note, interrupted } = context;
    const { config, texts } = namedBrokerConfig(context, args[0], flags);
    const node = localNode(config);
    if (node === null) {
      throw new UsageError(
        "expected the configuration of a KRaft node, with process.roles, node.id, a controller listener and the quorum, and without zookeeper.connect",
      );
    }
    if (
      config["brokers.per.machine"] > 1 ||
      retiredBrokerFolders(host.disk, config).length > 0
    ) {
      throw new UsageError(
        "Apache Kafka runs one broker from a file: drain the others, and start this node once with brokers.per.machine=1 (see docs/operate/deploy.md)",
      );
    }
    if (flags.snapshot !== undefined) {
      warnIgnored(
        context,
        flags,
        ["release-version"],
        "with --snapshot, which has the feature levels",
      );
    }
    if (flags["dry-run"]) {
      return noteDryRun(
        context,
        `export node ${node.settings.nodeId}, with its data in ${
          node.directories.join(", ")
        }`,
      );
    }
    const timeoutMs = flags.timeout ?? TIMEOUT_MS;
    const timeout = new AbortController();
    const cancelTimeout = host.clock.after(timeoutMs, () =>
      timeout.abort(
        new ExitError(
          ExitCode.TIMED_OUT,
          "the voters formed no quorum, and nothing was exported; run kq kraft export on all voters at the same time, or use --snapshot if the others are already exported",
        ),
      ));
    const cancelHint = host.clock.after(HINT_MS, () =>
      note(
        "If the other voters have finished their export, no quorum will form: run this with --snapshot and a copy of their .checkpoint file",
      ));
    const cancelTimers = () => {
      cancelTimeout();
      cancelHint();
    };
    try {
      const result = await exportNode({
        host,
        node,
        timeoutMs,
        release: flags["release-version"],
        snapshot: readSnapshot(host.disk, flags.snapshot),
        logger: note,
        openEnsemble: () =>
          openEnsemble({
            host,
            config,
            texts,
            settings: node.settings,
            jaas: javaLogins(context),
            logger: note,
            signal: AbortSignal.any([interrupted, timeout.signal]),
          }).finally(cancelTimers),
      });
      note(`node ${node.settings.nodeId} ${describeResult(result)}`);
    } catch (error) {
      throw exitError(error);
    } finally {
      cancelTimers();
    }
  },
});

function readSnapshot(
  disk: Disk,
  path: string | undefined,
): ExportedSnapshot | undefined {
  if (path === undefined) return undefined;
  const name = path.split(/[/\\]/).at(-1)!;
  if (!parseSnapshotName(name)?.endOffset) {
    throw new UsageError(
      "--snapshot: expected a file named OFFSET-EPOCH.checkpoint, as the export wrote it",
    );
  }
  const bytes = readWhole(disk, path);
  if (bytes !== null) return { name, bytes };
  throw new ExitError(ExitCode.NOT_FOUND, `--snapshot: no file "${path}"`);
}

function describeResult(result: ExportResult): string {
  switch (result.kind) {
    case "unchanged":
      return "has no files of kq; nothing was changed";
    case "cancelled":
      return "had not finished its adoption, and has Kafka's metadata log again";
    case "broker":
      return "is ready for Apache Kafka, and gets its metadata from the voters";
    case "voter":
      return `is ready for Apache Kafka ${
        releaseOf(result.image.features.get(METADATA_VERSION)!)
      } or later: ${describeImage(result)} in ${result.path}`;
  }
}

function exitError(error: unknown): unknown {
  if (error instanceof ExportError || error instanceof MetadataLogError) {
    return new ExitError(ExitCode.REFUSED, error.message);
  }
  if (!(error instanceof HostError)) return error;
  // A lock error already includes the remedy.
  if (error.kind === "locked") {
    return new ExitError(ExitCode.REFUSED, error.message);
  }
  return error.kind === "inUse"
    ? new ExitError(ExitCode.REFUSED, `${error.message}; stop this node first`)
    : error;
}
