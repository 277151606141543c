// What the examples of docs/develop/http.md assume.

import { freeAddress } from "../../../released/servers.ts";
import type { Shell } from "../shell.ts";

export async function scene(shell: Shell): Promise<void> {
  await shell.broker(["offsets.topic.num.partitions=1"]);
  const address = freeAddress();
  shell.addresses.set("127.0.0.1:8082", address);
  shell.extraFlags.set("kq rest start", ["--listen", address]);
}
