// Loaded before each test file, so that a commit always runs the same property test cases
// unless KQ_SEED selects others. `scripts/thorough` picks new ones.

import * as fc from "fast-check";

fc.configureGlobal({ seed: Number(Deno.env.get("KQ_SEED") ?? 1) });
