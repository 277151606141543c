// What the examples of docs/operate/kerberos.md assume: a realm, and the page's own broker.

import { freePorts } from "../../../../core/testing/free_ports.ts";
import {
  installKerberos,
  KerberosRealm,
} from "../../../harness/environment/kerberos_realm.ts";
import { startService } from "../../../released/servers.ts";
import { manual } from "../../manual.ts";
import type { Shell } from "../shell.ts";

export async function scene(shell: Shell): Promise<void> {
  await installKerberos();
  const directory = `${shell.work}/etc/kq`;
  Deno.mkdirSync(directory, { recursive: true });
  const realm = new KerberosRealm(directory);
  for (const name of ["alice", "kafka/localhost"]) realm.add(name);
  Deno.renameSync(realm.keytab("kafka/localhost"), realm.keytab("kafka"));
  // The commands run in this process, and the library reads its real environment.
  const variables = ["KRB5_CONFIG", "KRB5RCACHEDIR"];
  for (const name of variables) Deno.env.set(name, realm.env[name]);
  shell.services.push({
    stop: async () => {
      await realm.stop();
      for (const name of variables) Deno.env.delete(name);
      return 0;
    },
  });
  await realm.start();
  for (const port of [9092, 9093]) {
    shell.addresses.set(`localhost:${port}`, `localhost:${freePorts()}`);
  }
  const blocks = manual.get("docs/operate/kerberos.md")!.match(
    /(?<=```properties\n).*?(?=```)/gs,
  )!;
  shell.write("server.properties", shell.localize(blocks.join("")));
  shell.services.push(
    await startService(["broker", "start", `${shell.work}/server.properties`]),
  );
}
