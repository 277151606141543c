// See scripts/voter-safeguards. In a copy of core/, each safeguard's expression gets a switch,
// so that one process can try them all.

import { cpSync } from "node:fs";

/** The file in core/, an expression in it, and what stands for it without the safeguard. */
type Safeguard = readonly [file: string, expression: string, without: string];

const GUARD = "ensemble/quorum/history_guard.ts";
const CONTROLLER = "broker/kraft/kraft_controller.ts";

const SAFEGUARDS: Readonly<Record<string, Safeguard>> = {
  "lineage": [GUARD, `verdict === "diverged"`, "false"],
  "committed-zxid": [GUARD, "writing !== null", "true"],
  "digest": [GUARD, "tree.digest !== digest", "false"],
  "reload": [GUARD, "await this.#store.reloadIfCorrupt()", "false"],
  "set-aside": ["ensemble/quorum/learner_role.ts", "!guard.isDiverged", "true"],
  "found-with-all-voters": [
    "ensemble/quorum/peer.ts",
    "foundsWithAllVoters === true",
    "false",
  ],
  "endorsement": [
    "ensemble/quorum/elector.ts",
    "hasSay() || !configs.isVoter(selfId)",
    "true",
  ],
  "stale-leader-yields": [
    "ensemble/quorum/peer.ts",
    "theirs.version > configs.lastSeen.version",
    "false",
  ],
  "epoch-above-voters": [
    "ensemble/quorum/founding.ts",
    "(lastSeen.version >> 32n) + 1n",
    "0n",
  ],
  "epoch-above-non-voter": [
    "ensemble/quorum/founding.ts",
    "!this.#isSkipping",
    "false",
  ],
  "leader-survey": [
    CONTROLLER,
    "[...role.links()].length + 1 >= servers.length",
    "true",
  ],
  "await-recovery": [
    "broker/kraft/node.ts",
    "await isRecoveryDue(znodes)",
    "false",
  ],
  "running-brokers-recover": [
    "broker/metadata_copy/metadata_keeper.ts",
    "this.#options.hasControllers",
    "false",
  ],
};

function copyWithSwitches(target: string): void {
  for (const name of ["core", "commands", "library.ts", "package.json"]) {
    cpSync(name, `${target}/${name}`, { recursive: true });
  }
  for (
    const [name, [file, expression, without]] of Object.entries(SAFEGUARDS)
  ) {
    const path = `${target}/core/${file}`;
    const parts = Deno.readTextFileSync(path).split(expression);
    if (parts.length !== 2) {
      throw new Error(
        `${name}: core/${file} must have "${expression}" once`,
      );
    }
    Deno.writeTextFileSync(
      path,
      parts.join(
        `(globalThis.removed === "${name}" ? ${without} : ${expression})`,
      ),
    );
  }
}

const [seeds = "300", ...chosen] = Deno.args;
if (
  !/^\d+$/.test(seeds) ||
  !chosen.every((name) => Object.hasOwn(SAFEGUARDS, name))
) {
  console.error(
    `usage: scripts/voter-safeguards [SEEDS] [${
      Object.keys(SAFEGUARDS).join("|")
    }…]`,
  );
  Deno.exit(2);
}
const copy = Deno.makeTempDirSync({ prefix: "kq-safeguards-" });
try {
  copyWithSwitches(copy);
  const scenarios = `file://${copy}/core/testing/scenarios`;
  const { votersScenario } = await import(`${scenarios}/voters.ts`);
  const { runScenario } = await import(`${scenarios}/scenario.ts`);
  const failureOf = async (
    removed: string | null,
    seed: number,
  ): Promise<unknown> => {
    Object.assign(globalThis, { removed });
    return (await runScenario(votersScenario, seed)).failure;
  };
  const left = new Set(chosen.length > 0 ? chosen : Object.keys(SAFEGUARDS));
  for (let seed = 1; seed <= Number(seeds) && left.size > 0; seed++) {
    for (const name of [...left]) {
      const failure = await failureOf(name, seed);
      if (failure === null) continue;
      const cause = await failureOf(null, seed);
      if (cause !== null) {
        throw new Error(`Seed ${seed} fails with every safeguard`, { cause });
      }
      console.log(
        `caught  ${name}, seed ${seed}: ${
          String(failure).split("\n")[0].slice(0, 100)
        }`,
      );
      left.delete(name);
    }
  }
  for (const name of left) console.log(`MISSED  ${name}`);
  Deno.exitCode = left.size === 0 ? 0 : 1;
} finally {
  Deno.removeSync(copy, { recursive: true });
}
