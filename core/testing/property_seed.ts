// Loaded before each file of tests: the same commit tries the same cases of its
// properties, unless KQ_SEED names others. `scripts/thorough` draws new ones.

import fc from "fast-check";

fc.configureGlobal({ seed: Number(Deno.env.get("KQ_SEED") ?? 1) });
