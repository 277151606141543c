// Revoking access in a site that `kq cluster init` wrote.

import { deepEqual, equal, match, notDeepEqual } from "node:assert/strict";
import { readMetadataLog } from "../../core/log/metadata_log/read_log.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { DoctorScene } from "../../core/testing/fixtures/doctor_scene.ts";

Deno.test("a revoked password leaves the bootstrap users, and a removed user leaves the cluster", async () => {
  await using scene = new DoctorScene();
  const site = `${scene.directory}/site`;
  await scene.kq(`cluster init kq1 kq2 kq3 --out ${site}`);
  await scene.broker([
    `bootstrap.users.dir=${site}/nodes/kq1`,
    "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
    "super.users=User:ANONYMOUS",
  ]);
  const { disk } = denoHost();
  const stored = (user: string): unknown =>
    readMetadataLog(disk, `${site}/nodes/kq3`).image.credentials.values().find((
      { name },
    ) => name === user);
  const inSite = `--command-config ${scene.file("site/plain.properties")}`;
  const [first, other] = [stored("admin"), stored("backup")];
  const { stderr } = await scene.run(`user create admin ${inSite}`.split(" "));
  match(stderr, /warning: .* has an earlier password of admin/);
  deepEqual(stored("admin"), first, "the site of another cluster was changed");

  const [, clusterId] = /"clusterId": *"(.*?)"/.exec(
    await scene.kq("cluster info -o json"),
  )!;
  Deno.writeTextFileSync(
    `${site}/nodes/kq1/server.properties`,
    `cluster.id=${clusterId}\n`,
    { append: true },
  );
  scene.env.PASSWORD = "secret";
  const users = scene.file(
    "users.yaml",
    "users: [{name: admin, password: {env: PASSWORD}}]",
  );
  for (
    const line of [
      "user rotate admin",
      "user delete admin --yes",
      `apply ${users}`,
    ]
  ) {
    const before = stored("admin");
    await scene.kq(`${line} ${inSite}`);
    notDeepEqual(stored("admin"), before, line);
    deepEqual(stored("backup"), other);
  }

  await scene.kq("user create carol");
  const apply = `apply ${site}/cluster.yaml ${
    scene.file("teams.yaml", "users: []")
  }`;
  match(
    (await scene.run(apply.split(" "))).stderr,
    /without --prune: "carol"$/m,
  );
  await scene.kq(`${apply} --prune --yes`);
  equal(await scene.kq("user list -o name"), "admin\n");
});
