// Opens a KRaft-style node: to serve, which adopts Kafka's data if there is any, or as a
// member of the quorum only, for an export.

import { KraftNode } from "../kraft/node.ts";
import type { NodeContext } from "../kraft/node_context.ts";
import { prepareAdoption } from "./adopt.ts";
import type { EnsembleSession } from "./export_snapshot.ts";
import { localNode } from "./local_node.ts";

/**
 * As `KraftNode.open`. Opens no port and changes no data.
 *
 * @throws {ConfigError} For data that kq cannot adopt.
 * @throws {HostError} `locked` if Kafka is still running.
 */
export async function openNode(context: NodeContext): Promise<KraftNode> {
  const { host, config, texts, logger } = context;
  const adoption = prepareAdoption({
    host,
    node: localNode(config)!,
    texts,
    logger,
  });
  return await KraftNode.open({ ...context, adoption });
}

/** Starts this voter's controller, and waits for the quorum until `context.signal` ends it. */
export async function openEnsemble(
  context: NodeContext,
): Promise<EnsembleSession> {
  const node = await KraftNode.open(context);
  const controller = node.controller!;
  try {
    await controller.start();
  } catch (error) {
    await node.close();
    throw error;
  }
  const { znodes, voters } = controller;
  return { znodes, voters: voters!, close: () => node.close() };
}
