// The examples of README.md start their own broker, as those of the quick start do.

export { scene } from "./quick_start.ts";
