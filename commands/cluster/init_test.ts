// The files of `kq cluster init`. scripts/checks/site runs a cluster on them.

import { doesNotMatch, equal, match, notEqual } from "node:assert/strict";
import { certificatesIn } from "../../core/platform/host/tls/chain.ts";
import { altHosts } from "../../core/platform/host/tls/names.ts";
import { parseCertificate } from "../../core/platform/host/tls/x509.ts";
import { DoctorScene } from "../../core/testing/fixtures/doctor_scene.ts";
import { freePorts } from "../../core/testing/free_ports.ts";

async function initialize(scene: DoctorScene): Promise<string> {
  const site = `${scene.directory}/site`;
  await scene.kq(
    `cluster init kq1 10.0.0.2 [fd00::3]:7000 --out ${site} --data ${scene.directory}/data`,
  );
  return site;
}

async function fails(
  scene: DoctorScene,
  line: string,
  code: number,
  reason: RegExp,
): Promise<void> {
  const { exitCode, stderr } = await scene.run(line.split(" "));
  match(stderr, reason);
  equal(exitCode, code, stderr);
}

Deno.test("a node's folder is valid wherever it is copied, and secrets are private", async () => {
  await using scene = new DoctorScene();
  const site = await initialize(scene);
  for (
    const name of [
      "ca/ca.key",
      "admin.password",
      "metrics.password",
      "backup/backup.key",
      "backup/backup.password",
      "nodes/kq1/tls.key",
      "nodes/kq1/node.login",
      "nodes/kq1/bootstrap.checkpoint",
    ]
  ) {
    equal(Deno.statSync(`${site}/${name}`).mode! & 0o777, 0o600, name);
  }
  Deno.writeTextFileSync(
    `${site}/nodes/kq1/server.properties`,
    "num.partitions=7\nbroker.rack=a\n",
    { append: true },
  );
  await scene.kq(`cluster init kq4 --add --out ${site}`);
  const added = Deno.readTextFileSync(`${site}/nodes/kq4/server.properties`);
  match(added, /^node.id=4$.*CLIENTS:\/\/kq4:9092.*^num.partitions=7$/ms);
  doesNotMatch(added, /broker.rack|bootstrap.users/);
  for (const name of ["kq1", "10.0.0.2", "fd00__3-7000", "kq4"]) {
    const copy = `${scene.directory}/copy of ${name}`;
    Deno.renameSync(`${site}/nodes/${name}`, copy);
    equal(
      await scene.found("keys", [
        "--only=certificates",
        "--only=open-listeners",
        `${copy}/server.properties`,
      ]),
      "",
    );
  }
});

Deno.test("init overwrites nothing, and rejects nodes that cannot form a cluster", async () => {
  await using scene = new DoctorScene();
  const site = await initialize(scene);
  await fails(scene, `cluster init a b c --out ${site}`, 3, /already exists/);
  await fails(
    scene,
    `cluster init KQ1 --add --out ${site}`,
    3,
    /already exists/,
  );
  const init = `cluster init --out ${site}2`;
  await fails(scene, `${init} a --add`, 4, /has no nodes/);
  await fails(scene, `${init} a b`, 2, /at least 3/);
  await fails(scene, `${init} a b a:7000`, 2, /two nodes would use a/);
  await fails(scene, `${init} a b localhost`, 2, /cannot reach/);
  await fails(
    scene,
    `${init} localhost:7000 localhost:7002 localhost:7010`,
    2,
    /127.0.0.1:7002/,
  );
  for (const host of ["../c", "c,d", "0.0.0.0", "10.0.0.256", "c:70000"]) {
    await fails(
      scene,
      `${init} a b ${host}`,
      2,
      /expected a name or an address/,
    );
  }
  equal([...Deno.readDirSync(scene.directory)].length, 1);
});

Deno.test("the old CA stays until no certificate needs it, and foreign certificates are not renewed", async () => {
  await using scene = new DoctorScene();
  const site = await initialize(scene);
  const read = (name: string): string =>
    Deno.readTextFileSync(`${site}/${name}`);
  const [oldCa, oldCertificate] = [read("ca.crt"), read("nodes/kq1/tls.crt")];
  await fails(
    scene,
    `certs rotate-ca ${site} --finish`,
    3,
    /not being replaced/,
  );
  await scene.kq(`certs rotate-ca ${site}`);
  await scene.kq(`certs rotate-ca ${site}`);
  equal(read("nodes/kq1/ca.crt"), oldCa + read("ca/ca.crt"));
  await fails(
    scene,
    `certs rotate-ca ${site} --finish`,
    3,
    /still from the old CA/,
  );
  await scene.kq(`certs renew ${site}`);
  await scene.kq(`certs rotate-ca ${site} --finish`);
  equal(read("ca.crt"), read("ca/ca.crt"));
  Deno.writeTextFileSync(`${site}/nodes/kq1/tls.crt`, oldCertificate);
  await fails(scene, `certs renew ${site}`, 3, /from another CA/);
  match(
    await scene.found("certificates", [
      `${site}/nodes/kq1/server.properties`,
      `--override=ssl.key.location=${site}/nodes/10.0.0.2/tls.key`,
      `--override=ssl.certificate.location=${site}/nodes/10.0.0.2/tls.crt`,
      `--override=ssl.truststore.location=${scene.file("old.crt", oldCa)}`,
    ]),
    /listener CONTROLLER: .* not in the trust store/,
  );
});

Deno.test("a renewed certificate keeps its names, and gets those of new listeners", async () => {
  await using scene = new DoctorScene();
  const site = await initialize(scene);
  const folder = `${site}/nodes/fd00__3-7000`;
  const properties = Deno.readTextFileSync(`${folder}/server.properties`);
  for (const host of ["a.example.com", "b.example.com"]) {
    Deno.writeTextFileSync(
      `${folder}/server.properties`,
      properties.replace(
        /^advertised.listeners=.*/m,
        `$&,OUTSIDE://${host}:9094`,
      ),
    );
    await scene.kq(`certs renew ${site}`);
  }
  const [der] = certificatesIn(Deno.readTextFileSync(`${folder}/tls.crt`));
  equal(
    altHosts(parseCertificate(der)).join(),
    "a.example.com,b.example.com,fd00:0000:0000:0000:0000:0000:0000:0003",
  );
});

Deno.test("added nodes and a rebuilt site get the registry, the tiering and the operator's changes", async () => {
  await using scene = new DoctorScene();
  const [lost, site] = ["lost", "site"].map((name) =>
    `${scene.directory}/${name}`
  );
  const read = Deno.readTextFileSync;
  const keys = scene.file(
    "keys",
    "[default]",
    "aws_access_key_id=a",
    "aws_secret_access_key=b",
  );
  const init =
    `cluster init kq1 kq2 kq3 --out ${lost} --data ${scene.directory}/data --registry --tiered-storage s3://bucket/one --tiered-credentials`;
  await fails(
    scene,
    `${init} ${scene.file("variables", "AWS_ACCESS_KEY_ID=a")}`,
    2,
    /no section \[default\]/,
  );
  await scene.kq(`${init} ${keys}`);
  await scene.kq(`cluster init kq4:7000 --add --out ${lost}`);
  Deno.writeTextFileSync(
    `${lost}/nodes/kq4-7000/server.properties`,
    "broker.rack=d",
    { append: true },
  );
  scene.file("lost/shop.password", "secret");

  const rebuild = `cluster init kq2 kq4:7000 kq5 --out ${site} --from ${lost}`;
  await fails(scene, rebuild, 2, /new prefix/);
  await fails(
    scene,
    `${rebuild} --tiered-storage s3://bucket/one/`,
    2,
    /new prefix/,
  );
  await scene.kq(`${rebuild} --tiered-storage s3://bucket/two`);
  equal(read(`${site}/shop.password`), "secret");
  for (
    const name of [
      "admin.password",
      "backup/backup.key",
      "backup/backup.password",
      "ca.crt",
      "nodes/kq2/node.login",
    ]
  ) {
    notEqual(read(`${site}/${name}`), read(`${lost}/${name}`), name);
  }
  const properties = read(`${site}/nodes/kq4-7000/server.properties`);
  match(
    properties,
    /^node.id=2$.*=kq2:9093,kq4:7001,kq5:9093$.*0.0.0.0:7003$.*bucket\/two$.*^broker.rack=d$.*^bootstrap.users.dir/ms,
  );
  notEqual(
    /cluster.id.*/.exec(properties)![0],
    /cluster.id.*/.exec(read(`${lost}/nodes/kq2/server.properties`))![0],
  );
  for (const name of ["kq4-7000", "kq5"]) {
    const folder = `${site}/nodes/${name}`;
    equal(Deno.statSync(`${folder}/tiered.credentials`).mode! & 0o777, 0o600);
    equal(await scene.found("keys", [`${folder}/server.properties`]), "");
  }
  Deno.removeSync(`${site}/nodes/kq5/tiered.credentials`);
  match(
    await scene.found("keys", [`${site}/nodes/kq5/server.properties`]),
    /tiered.credentials" is missing/,
  );
});

const OAUTH = [
  "listener.name.clients.sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER",
  "sasl.oauthbearer.jwks.endpoint.url=file:///jwks.json",
  "sasl.oauthbearer.expected.audience=kafka",
];
const MISTAKES: readonly (readonly [RegExp, ...string[]])[] = [
  [
    /inter.broker.protocol: expected/,
    "sasl.mechanism.inter.broker.protocol=GSSAPI",
  ],
  [
    /controller.protocol: expected/,
    "sasl.mechanism.controller.protocol=GSSAPI",
  ],
  [
    /clients.scram-sha-512.sasl.jaas/,
    "listener.name.clients.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
  ],
  [
    /the users of PLAIN/,
    "listener.name.controller.sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN",
  ],
  [/missing.key/, "listener.name.controller.ssl.key.location=missing.key"],
  [/missing.key/, "listener.name.http.ssl.key.location=missing.key"],
  [/bootstrap.users.dir/, "bootstrap.users.dir=missing"],
  [/http.listeners: other machines/, "http.listeners=0.0.0.0:9404"],
  [/jmx.host/, "jmx.port=9999", "jmx.host=0.0.0.0"],
  [
    /remote.log.storage.url/,
    "remote.log.storage.url=s3:bucket",
    "http.listeners=",
  ],
  [/expected.issuer.*issuer=false/, ...OAUTH],
  [
    /expected.issuer.*issuer=false/,
    ...OAUTH,
    "security.strict=false",
  ],
];

Deno.test("doctor and the start reject the same mistakes, before a node waits for others", async () => {
  await using scene = new DoctorScene();
  const port = freePorts(9);
  const hosts = [0, 3, 6].map((step) => `127.0.0.1:${port + step}`);
  const folders = await scene.kq([
    "cluster",
    "init",
    ...hosts,
    "-o",
    "name",
    `--out=${scene.directory}`,
  ]);
  const file = `${folders.split("\n")[0]}/server.properties`;
  for (const [reason, ...settings] of MISTAKES) {
    const words = [file, ...settings.map((each) => `--override=${each}`)];
    const doctor = await scene.run([
      "doctor",
      "--only=keys",
      "--only=certificates",
      "-o",
      "json",
      ...words,
    ]);
    match(doctor.stdout, reason);
    equal(doctor.exitCode, 1);
    const start = await scene.run(["broker", "start", ...words]);
    match(start.stderr, reason);
    equal(start.exitCode, 2);
  }
});

Deno.test("--brokers-per-machine is inherited by added and rebuilt nodes, unless it is given again", async () => {
  await using scene = new DoctorScene();
  const site = `${scene.directory}/site`;
  const counts = (path: string, ...hosts: string[]): string =>
    hosts.map((host) =>
      Deno.readTextFileSync(`${path}/nodes/${host}/server.properties`).match(
        /(?<=^brokers.per.machine=).*/gm,
      )
    ).join();
  const { stderr } = await scene.run(
    `cluster init a b c --out ${site} --brokers-per-machine 3`.split(" "),
  );
  match(stderr, /node 2 runs brokers 2, 10002, 20002: .* 9092, 9192, 9292\n/);
  await scene.kq(`cluster init d --add --out ${site}`);
  await scene.kq(`cluster init e --add --out ${site} --brokers-per-machine 1`);
  equal(counts(site, "a", "d", "e"), "3,3,1");
  await scene.kq(`cluster init a e f --from ${site} --out ${site}2`);
  equal(counts(`${site}2`, "a", "e", "f"), "3,1,3");
  await scene.kq(
    `cluster init a e f --from ${site} --out ${site}3 --brokers-per-machine 2`,
  );
  equal(counts(`${site}3`, "a", "e", "f"), "2,2,2");
});

Deno.test("nodes with several brokers get their host as rack, unless the site has other racks or none", async () => {
  await using scene = new DoctorScene();
  const site = `${scene.directory}/site`;
  const fileOf = (path: string, host: string): string =>
    `${path}/nodes/${host}/server.properties`;
  const racks = (path: string, ...hosts: string[]): string =>
    hosts.map((host) =>
      Deno.readTextFileSync(fileOf(path, host)).match(/(?<=^broker.rack=).*/gm)
    ).join();
  const setRacks = (line: string): void => {
    for (const { name } of Deno.readDirSync(`${site}/nodes`)) {
      const text = Deno.readTextFileSync(fileOf(site, name));
      Deno.writeTextFileSync(
        fileOf(site, name),
        text.replace(/^broker.rack=.*/m, line),
      );
    }
  };
  await scene.kq(`cluster init a b c --out ${site} --brokers-per-machine 2`);
  const added = await scene.run(
    `cluster init d --add --out ${site}`.split(" "),
  );
  doesNotMatch(added.stderr, /warning/);
  equal(racks(site, "a", "b", "c", "d"), "a,b,c,d");
  await scene.kq(`cluster init a b x --from ${site} --out ${site}2`);
  equal(racks(`${site}2`, "a", "b", "x"), "a,b,x");

  setRacks("broker.rack=zone");
  await scene.kq(`cluster init a b x --from ${site} --out ${site}3`);
  equal(racks(`${site}3`, "a", "b", "x"), "zone,zone,");

  // As kq 0.15.0 wrote it.
  setRacks("");
  await scene.kq(`cluster init e --add --out ${site}`);
  equal(racks(site, "a", "e"), ",");
  await scene.kq(`cluster init a b x --from ${site} --out ${site}4`);
  equal(racks(`${site}4`, "a", "b", "x"), "a,b,x");
});

Deno.test("init rejects further brokers without a port of their own", async () => {
  await using scene = new DoctorScene();
  const init = `cluster init --out ${scene.directory}/site`;
  const two = `${init} --brokers-per-machine 2`;
  await fails(scene, `${init} a b c --brokers-per-machine 17`, 2, /16/);
  await fails(scene, `${two} a b c:65500`, 2, /10003 would need port 65600/);
  const local = `${two} localhost:7000 localhost:7010`;
  await fails(scene, `${local} localhost:7100`, 2, /:7100.*10 apart/);
  await scene.kq(`${local} localhost:7020`);
  await fails(scene, `${init} --add localhost:7119`, 2, /:7120/);
  await fails(scene, `${init} --add localhost:6901`, 2, /:7001/);
});
