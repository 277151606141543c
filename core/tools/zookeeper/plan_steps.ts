// The steps of a plan for an ensemble, as an operator reads them. A step ends with the
// commands to run, if it has any. Tests execute these texts.

import { quoted } from "../../platform/base/command_call.ts";
import { serverText } from "../../client/zookeeper/connect_string.ts";
import {
  type Member,
  QuorumConfig,
} from "../../ensemble/quorum/quorum_config.ts";
import {
  clientAddressOf,
  type EnsembleStatus,
  type ServerStatus,
} from "../../ensemble/server_status.ts";
import {
  type CallFlags,
  commandLine,
} from "../../platform/base/command_call.ts";

/** One step of a plan; steps run in order. */
export interface PlanStep {
  readonly action:
    | "start"
    | "stop"
    | "restart"
    | "reconfigure"
    | "configure"
    | "wait";
  /** The server's id; null if it is unknown, or the step is about the whole ensemble. */
  readonly server: number | null;
  readonly what: string;
}

/** The one-line reason why a plan cannot be followed now. */
export class PlanRejectedError extends Error {
  override readonly name = "PlanRejectedError";
}

/** What the printed commands repeat from the command that made the plan. */
export interface StepOptions {
  /** The `zoo.cfg` that a new server gets a copy of; without one, it starts with default settings. */
  readonly configFile?: string;
  readonly tlsFile?: string;
  readonly tunnelFlags?: CallFlags;
  readonly hasAuth?: boolean;
}

/** What a restart does to the quorum. */
export type RestartEffect = "none" | "outage" | "outageIfLeader" | "election";

const REMARKS: Readonly<Record<RestartEffect, string>> = {
  none: "",
  outage: " (no quorum while a voter restarts)",
  outageIfLeader:
    " (if it is the leader, do the restarts that follow first, or there may be no quorum)",
  election: " (start it only when the others have a leader)",
};

const DEFAULTS_REMARK =
  "(with default settings; to keep the members' security and other settings, plan with --config zoo.cfg)";

/** Collects the steps of one plan. */
export class PlanSteps {
  readonly list: PlanStep[] = [];
  readonly #options: StepOptions;
  /** The client address of each server that serves, or will. */
  readonly #addresses = new Map<number, string>();
  readonly #clientPorts = new Set<number>();

  constructor({ serving }: EnsembleStatus, options: StepOptions) {
    this.#options = options;
    for (const { id, address } of serving) {
      if (id !== null) this.#addresses.set(id, serverText(address));
      this.#clientPorts.add(address.port);
    }
  }

  /** Restarts these servers in order, without a change of members. */
  rollingRestart(order: readonly ServerStatus[], effect: RestartEffect): void {
    const wait = this.#waitCommand(
      order.map(({ address }) => serverText(address)),
    );
    for (const { id, mode, address } of order) {
      const remark = mode === "observer" ? "" : REMARKS[effect];
      this.#add(
        "restart",
        id,
        `${serverText(address)}, ${mode}${remark}; then run: ${wait}`,
      );
    }
  }

  restart(
    { id, quorum }: Member,
    effect: RestartEffect,
    awaited: readonly number[],
  ): void {
    this.#add(
      "restart",
      id,
      `on ${quorum.host}${REMARKS[effect]}; then ${this.#waitText(awaited)}`,
    );
  }

  /** Gives the existing servers these members, and settings. */
  configure(members: QuorumConfig, settings: readonly string[]): void {
    this.#add(
      "configure",
      null,
      `in every server's zoo.cfg, ${replacement(members, settings)}`,
    );
  }

  /** Gives a standalone server its id. */
  assignId({ id, quorum }: Member): void {
    this.#add(
      "configure",
      id,
      `on ${quorum.host}, write ${id} to the file myid in dataDir`,
    );
  }

  /** Lets a new server vote before it has any data. */
  allowEmptyVote({ id, quorum }: Member): void {
    this.#add(
      "configure",
      id,
      `on ${quorum.host} only, create the empty file initialize in dataDir`,
    );
  }

  /** Starts a new server, with the settings of the others if the plan has their file. */
  start(
    member: Member,
    members: QuorumConfig,
    settings: readonly string[] = [],
  ): void {
    const { id, quorum: { host } } = member;
    const [port, otherPort] = this.#clientPorts;
    const address = clientAddressOf(member) ??
      (otherPort === undefined ? { host, port } : null);
    if (address !== null) this.#addresses.set(id, serverText(address));
    const { configFile } = this.#options;
    if (configFile === undefined) {
      const words = [
        ...members.members.values().map((each) =>
          `--server ${quoted(serverFlag(each))}`
        ),
        ...member.client === null && address !== null
          ? [`clientPort=${port}`, quoted(`clientPortAddress=${host}`)]
          : [],
        "reconfigEnabled=true",
      ];
      return this.#add(
        "start",
        id,
        `on ${host} ${DEFAULTS_REMARK}: kq coordinator start --id ${id} --data DIR ${
          words.join(" ")
        }`,
      );
    }
    this.#add(
      "configure",
      id,
      `on ${host}, copy a member's zoo.cfg and security setup; ${
        replacement(members, settings)
      }`,
    );
    const command = commandLine({
      command: "coordinator start",
      args: [configFile],
      flags: { id: `${id}` },
    });
    this.#add("start", id, `on ${host}: ${command}`);
  }

  wait(id: number): void {
    this.#add("wait", id, this.#waitText([id]));
  }

  stop(id: number, awaited: readonly number[]): void {
    this.#add(
      "stop",
      id,
      `and leave it stopped; then ${this.#waitText(awaited)}`,
    );
  }

  /** Adds a running server by a reconfiguration, which is sent to the servers `through`. */
  join(member: Member, through: readonly number[]): void {
    const { id } = member;
    const grow = this.#execute("grow", through, { server: serverFlag(member) });
    const what = this.#addresses.has(id)
      ? `${this.#waitText([id])} && ${grow}`
      : `${this.#waitText([id])}, then run: ${grow}`;
    this.#add("reconfigure", id, `add it; ${what}`);
  }

  leave(id: number, through: readonly number[]): void {
    this.#add(
      "reconfigure",
      id,
      `remove it; run: ${
        this.#execute("shrink", through, { remove: `${id}` })
      }`,
    );
  }

  #execute(verb: string, through: readonly number[], flags: CallFlags): string {
    const { hasAuth, tlsFile, tunnelFlags } = this.#options;
    return commandLine({
      command: `coordinator ${verb}`,
      args: [through.flatMap((id) => this.#addresses.get(id) ?? []).join()],
      flags: {
        ...flags,
        execute: true,
        auth: hasAuth && "USER:PASSWORD",
        "zk-tls-config-file": tlsFile,
        ...tunnelFlags,
      },
    });
  }

  #waitText(ids: readonly number[]): string {
    const known = ids.flatMap((id) => this.#addresses.get(id) ?? []);
    const unknown = ids.filter((id) => !this.#addresses.has(id));
    return [
      ...unknown.map((id) => `wait until server ${id} serves`),
      ...known.length === 0 ? [] : [`run: ${this.#waitCommand(known)}`],
    ].join(", and ");
  }

  #waitCommand(addresses: readonly string[]): string {
    return commandLine({
      command: "wait coordinator",
      args: [addresses.toSorted().join()],
      flags: {
        only: true,
        "zk-tls-config-file": this.#options.tlsFile,
        ...this.#options.tunnelFlags,
      },
    });
  }

  #add(action: PlanStep["action"], server: number | null, what: string): void {
    this.list.push({ action, server, what });
  }
}

function replacement(
  { members }: QuorumConfig,
  settings: readonly string[],
): string {
  const lines = [...settings, ...members.values().map(memberLine)];
  return `remove server.N and dynamicConfigFile, and set: ${lines.join(" ")}`;
}

/** `server.N=…` of one member. */
export function memberLine(member: Member): string {
  return new QuorumConfig([member], 0n).toText().split("\n")[0];
}

function serverFlag(member: Member): string {
  return memberLine(member).slice("server.".length);
}
