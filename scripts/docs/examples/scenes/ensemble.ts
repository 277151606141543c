// What the examples of docs/operate/ensemble.md assume.

import { freePorts } from "../../../../core/testing/free_ports.ts";
import { waitUntil } from "../../../../core/testing/wait_until.ts";
import { freeAddress, startService } from "../../../released/servers.ts";
import { read } from "../../manual.ts";
import type { Shell } from "../shell.ts";

export async function scene(shell: Shell): Promise<void> {
  const [, file] = /```properties\n(.*?)```/s.exec(
    read("docs/operate/ensemble.md"),
  )!;
  // Any server may win the election.
  shell.masks.push(/led by \S+|(leader|follower) .*/g);
  const ids = [1, 2, 3];
  for (const id of ids) {
    shell.addresses.set(`zk${id}:2888:3888`, `${freeAddress()}:${freePorts()}`);
  }
  shell.addresses.set("kq1:9092", freeAddress());
  shell.write("zoo.cfg", shell.localize(file));
  shell.services.push(
    ...await Promise.all(ids.map((id) => {
      const port = freePorts();
      shell.addresses.set(`zk${id}:2181`, `127.0.0.1:${port}`);
      return startService([
        "coordinator",
        "start",
        "zoo.cfg",
        "--id",
        `${id}`,
        `dataDir=${shell.work}/zk-${id}`,
        `clientPort=${port}`,
        "clientPortAddress=127.0.0.1",
        "admin.enableServer=false",
      ]);
    })),
  );
  // A server is ready before the election ends.
  await waitUntil(
    async () =>
      (await shell.execute("kq coordinator status zk1:2181,zk2:2181,zk3:2181"))
        .output.startsWith("quorum of 3 "),
    "the election",
  );
}
