// What the examples of docs/start/load-and-export.md assume.

export { scene } from "./consume.ts";
