// scripts/conformance/zookeeper/shell_scripts.ts compares the shells' output with ZooKeeper's.

import { deepEqual, equal, match } from "node:assert/strict";
import { startCoordinator } from "../../core/ensemble/coordinator_server.ts";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { loadCoordinatorConfig } from "../../core/platform/config/coordinator/coordinator_config_load.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import type { Host } from "../../core/platform/host/host.ts";
import { writeFileUnsynced } from "../../core/platform/host/replace_file.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { startZnodeServer } from "../../core/testing/fakes/znode_server.ts";
import {
  identity,
  testAuthority,
} from "../../core/testing/fixtures/certificates.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { simHost } from "../../core/testing/sim/host.ts";
import { runScript } from "../../core/tools/cli/run_script.ts";
import { kafkaScripts } from "./mod.ts";

await loadLazyModules();

const SHELL = "zookeeper-shell.sh 127.0.0.1:2181";

async function script(
  host: Host,
  line: string,
  options: ConstructorParameters<typeof FakeProcess>[0] = {},
) {
  const process = new FakeProcess(options);
  const code = await runScript(
    line.split(" "),
    { host, process, table: [] },
    kafkaScripts,
  );
  return { code, out: process.stdout, err: process.stderr };
}

function withServer(test: (host: Host) => Promise<void>): Promise<void> {
  const sim = simHost(1);
  return sim.run(async () => {
    const server = await startZnodeServer(sim.host, {
      port: 2181,
      directory: "/zk",
    });
    await test(sim.host);
    await server.stop();
  });
}

Deno.test("the shells run a command from their arguments", () =>
  withServer(async (host) => {
    equal(
      (await script(
        host,
        "zkCli.sh -server 127.0.0.1:2181 create -s /a -- -data",
      )).err,
      "Created /a0000000000\n",
    );
    match(
      (await script(host, `${SHELL} version`)).out,
      /^ZooKeeper CLI version: 3\.8\.4-kq/m,
    );
    deepEqual(await script(host, `${SHELL} get /a0000000000`), {
      code: 0,
      out:
        "Connecting to 127.0.0.1:2181\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null\n-data\n",
      err: "",
    });
    for (
      const [line, error] of [
        [`${SHELL} get /b`, /^Node does not exist: \/b$/m],
        [`${SHELL} deleteall /`, /root cannot be deleted/],
        [`${SHELL} delete /a0000000000 7`, /version No is not valid/],
        [`${SHELL} setAcl / world:anyone:x`, /expected SCHEME:ID:PERMISSIONS/],
        [`${SHELL} constructor`, /Command not found/],
        [
          "zookeeper-shell 127.0.0.1:1 ls /",
          /^KeeperErrorCode = ConnectionLoss for \/$/m,
        ],
      ] as const
    ) {
      const { code, err } = await script(host, line);
      equal(code, 1, line);
      match(err, error);
    }
  }));

Deno.test("the shells continue after an error in standard input, but not after an unsupported command", () =>
  withServer(async (host) => {
    const stdin =
      "get /a\r\n\ncreate /a\ncreate /a/b 'é b'\nget /a\nget -w /a/b\nrmr /a\nls /\nquit\nget /a";
    const { code, out } = await script(host, SHELL, { stdin });
    equal(code, 0);
    match(
      out,
      /\nnull\né b\n\nWATCHER::\n\n.*type:NodeDeleted path:\/a\/b\n\[zookeeper\]\n$/,
    );
    const stopped = await script(host, SHELL, {
      stdin: "connect other:2181\ncreate /a",
    });
    equal(stopped.code, 1);
    match(stopped.err, /connect is not supported[^\n]*\n$/);
  }));

Deno.test("the shells set, list and delete quotas", () =>
  withServer(async (host) => {
    const run = (...lines: string[]) =>
      script(host, SHELL, { stdin: lines.join("\n") });
    await run(
      "create /a",
      "create /a/b xyz",
      "create /a/b/c",
      "setquota -n 4 /a/b",
      "setquota -N 5 /a/b",
      "setquota -b 9 /a/b",
    );
    match(
      (await run("delquota -b /a/b", "listquota /a/b")).out,
      / count=4,bytes=-1=;byteHardLimit=-1;countHardLimit=5\n.* count=2,bytes=3\n$/,
    );
    match((await run("setquota -n 1 /a")).err, /has a child \/a\/b /);
    match((await run("setquota -n 1 /a/b/c")).err, /has a parent \/a\/b /);
    match(
      (await script(host, `${SHELL}/a setquota -n 1 /b`)).err,
      /without a chroot/,
    );
    match((await run("delquota /a/b", "ls /zookeeper/quota")).out, /\n\[\]\n$/);
  }));

Deno.test("a link zkServer.sh looks in the working directory, and then beside its own", () =>
  withServer(async (host) => {
    for (
      const [directory, name] of [["/a/conf", "zoo.cfg"], [
        "/a/bin",
        "zkServer.sh",
      ], ["/b/etc/zookeeper", "zoo.cfg"]]
    ) {
      host.disk.makeDirectory(directory);
      writeFileUnsynced(
        host.disk,
        `${directory}/${name}`,
        encodeUtf8("clientPort=1"),
      );
    }
    for (
      const [link, env, directory] of [
        ["/a/bin/zkServer.sh", {}, "/a/conf"],
        ["zkServer.sh", { PATH: "/bin:/a/bin" }, "/a/conf"],
        ["/b/bin/zkServer.sh", { PATH: "/a/bin" }, "/b/etc/zookeeper"],
        ["/b/bin/zkServer.sh", { ZOOCFGDIR: "/a/conf" }, "/a/conf"],
      ] as const
    ) {
      const { out, err } = await script(host, `${link} status`, { env });
      equal(err, `Using config: ${directory}/zoo.cfg\n`);
      match(out, /^Error contacting service/m);
    }
    const { err } = await script(host, "/b/bin/zkServer.sh status", {
      workingDirectory: "/a",
    });
    equal(err, "Using config: /a/conf/zoo.cfg\n");
  }));

Deno.test("the shells connect with TLS by Kafka's and by ZooKeeper's settings", async () => {
  const host = denoHost();
  const folder = await Deno.makeTempDir();
  const file = (name: string, text: string) => {
    Deno.writeTextFileSync(`${folder}/${name}`, text, { mode: 0o600 });
    return `${folder}/${name}`;
  };
  const authority = testAuthority();
  const own = identity(authority, "ann", { hosts: ["localhost"] });
  const stores = [
    `zookeeper.ssl.keyStore.location=${
      file("ann.pem", own.privateKey + own.chain)
    }`,
    `zookeeper.ssl.trustStore.location=${
      file("ca.crt", authority.certificate)
    }`,
  ];
  const port = freePorts();
  const lines = [
    ...stores,
    `dataDir=${folder}/data`,
    `secureClientPort=${port}`,
    "clientPortAddress=127.0.0.1",
    "admin.enableServer=false",
  ];
  const { config } = loadCoordinatorConfig({
    file: { name: "zoo.cfg", bytes: encodeUtf8(lines.join("\n")) },
  });
  const server = await startCoordinator({ host, config, logger: () => {} });
  const properties = ["zookeeper.client.secure=true", ...stores];
  const kafka = [
    "zookeeper.ssl.client.enable=true",
    ...stores.map((line) => line.replace("Store", "store")),
  ];
  const zkCli = `zkCli.sh -server localhost:${port}`;
  for (
    const [line, env] of [
      [`${zkCli} whoami`, { CLIENT_JVMFLAGS: `-D${properties.join(" -D")}` }],
      [
        `${zkCli} -client-configuration ${
          file("client", properties.join("\n"))
        } whoami`,
        {},
      ],
      [
        `zookeeper-shell.sh localhost:${port} whoami -zk-tls-config-file ${
          file("kafka", kafka.join("\n"))
        }`,
        {},
      ],
    ] as const
  ) {
    const { out, err } = await script(host, line, { env });
    match(out + err, /^x509: CN=ann$/m);
  }
  await server.shutdown();
  await Deno.remove(folder, { recursive: true });
});

Deno.test("the shell says why the server rejects a large znode", () =>
  withServer(async (host) => {
    const { code, err } = await script(host, SHELL, {
      stdin: `create /a ${"x".repeat(2e6)}\n`,
    });
    equal(code, 1);
    match(err, /the request has 2000\d+ bytes, .*jute.maxbuffer/);
  }));

Deno.test("zookeeper.sasl.client=false skips a Kerberos section for ZooKeeper", () =>
  withServer(async (host) => {
    writeFileUnsynced(
      host.disk,
      "/jaas.conf",
      encodeUtf8(
        "Client { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true; };",
      ),
    );
    const list = (flag: string) =>
      script(host, `${SHELL} ls /`, {
        env: {
          KAFKA_OPTS: `-Djava.security.auth.login.config=/jaas.conf ${flag}`,
        },
      });
    match((await list("")).err, /add -Dzookeeper.sasl.client=false/);
    equal((await list("-Dzookeeper.sasl.client=false")).code, 0);
  }));
