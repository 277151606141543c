import { match } from "node:assert/strict";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

await loadLazyModules();

Deno.test("config set names the dynamic form of a static setting", () =>
  CommandCluster.run(async (cluster) => {
    for (const name of ["log.retention", "log.roll", "log.roll.jitter"]) {
      const { stderr } = await cluster.attempt(
        `config set broker default ${name}.hours=200`,
      );
      match(stderr, new RegExp(`use ${name}.ms,`));
      await cluster.kq(`config set broker default ${name}.ms=200h`);
    }
  }));
