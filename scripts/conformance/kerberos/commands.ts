// kq's commands and brokers with Kerberos: each form of credentials, and what follows from a principal.
//
// usage: scripts/test --no-check scripts/conformance/kerberos/commands.ts

import { equal, match, ok, rejects } from "node:assert/strict";
import { NO_BYTES } from "../../../core/platform/base/bytes.ts";
import { exchange } from "../../../core/platform/rpc/exchange.ts";
import { KERBEROS_MODULE } from "../../../core/platform/security/sasl/jaas_logins.ts";
import {
  metadataRequest,
  metadataResponse,
} from "../../../core/platform/wire/kafka/messages/metadata.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { eventually, waitUntil } from "../../../core/testing/wait_until.ts";
import { FOREIGN_REALM } from "../../harness/environment/kerberos_realm.ts";
import { BROKER, ignore, KerberosSite, outputOf } from "./site.ts";

const METADATA = exchange(metadataRequest, metadataResponse);
const READ = "consume orders --from-offset 0 --until-end";
const WAIT = { timeoutMs: 60_000, intervalMs: 500 };

Deno.test("commands authenticate with Kerberos", { ignore }, async (t) => {
  await using site = new KerberosSite();
  const { realm } = site;
  const alice = site.as("alice");
  const httpAddress = `127.0.0.1:${freePorts()}`;
  const cluster = await site.addCluster(1, {
    "audit.topic.enable": "true",
    "http.listeners": `https://${httpAddress}`,
    "listener.name.clear.sasl.enabled.mechanisms": "GSSAPI,PLAIN",
    "listener.name.clear.plain.sasl.jaas.config":
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
    "sasl.kerberos.principal.to.local.rules":
      `RULE:[1:$1@$0](robert@${FOREIGN_REALM})s/.*/bob/,DEFAULT`,
  });
  await cluster.startKq();
  await outputOf(site.kq("topic create orders lines counts", alice));
  await outputOf(site.kq("produce orders", alice, { input: "one\n" }));
  const jaasFlag = "-Djava.security.auth.login.config=" +
    site.write(
      "jaas.conf",
      `KafkaClient { ${realm.jaas("alice", "${keys}${/}alice.keytab")} };`,
    ) +
    ` -Dkeys=${site.directory}`;

  const ticket = realm.kinit("alice");
  const jaas = (options: string) => ({
    "sasl.jaas.config": `${KERBEROS_MODULE} required ${options};`,
  });
  const keytab = realm.keytab("alice");
  for (
    const [name, settings, env] of [
      ["a keytab over TLS", { ...alice, ...site.tls }],
      ["Java's ticket cache", jaas("useTicketCache=true"), ticket],
      [
        "a named ticket cache",
        jaas(
          `useTicketCache=true ticketCache="${ticket.KRB5CCNAME}" principal=alice`,
        ),
      ],
      [
        "a keytab if the cache is another user's",
        jaas(
          `useTicketCache=true useKeyTab=true keyTab="${keytab}" principal=alice`,
        ),
        realm.kinit("bob"),
      ],
      ["a JAAS file", {}, { KAFKA_OPTS: jaasFlag }],
      ["librdkafka's keytab", {
        "sasl.kerberos.keytab": keytab,
        "sasl.kerberos.principal": "alice",
      }],
      ["librdkafka's ticket cache", { "sasl.mechanisms": "GSSAPI" }, {
        ...ticket,
        JAVA_TOOL_OPTIONS: "",
      }],
      ["Java's path of krb5.conf", alice, {
        KRB5_CONFIG: site.write("malformed.conf", "[libdefaults\n"),
      }],
      ["PLAIN on the same listener", {
        "sasl.mechanism": "PLAIN",
        "sasl.username": "alice",
        "sasl.password": "secret",
      }],
    ] as const
  ) {
    await t.step(
      name,
      async () =>
        equal(await outputOf(site.kq(READ, settings, { env })), "one\n"),
    );
  }

  await t.step("Kafka's scripts, backups and streams", async () => {
    match(
      await outputOf(site.kq("kafka-topics.sh --list", alice)),
      /^orders$/m,
    );
    await outputOf(
      site.kq(`backup create --to ${site.directory}/backup`, alice),
    );
    await outputOf(site.kq("produce lines", alice, { input: "word\n" }));
    const job = site.startJob([
      "streams",
      "run",
      "examples/word_count.ts",
      "--override",
      "commit.interval.ms=100",
      ...site.flags(alice),
    ]);
    await outputOf(
      site.kq(
        "kafka-console-consumer.sh --topic counts --from-beginning --max-messages 1",
        alice,
      ),
    );
    equal(await job.end("SIGTERM"), 0, job.output());
  });

  await t.step("a mirror uses two principals", async () => {
    const target = await site.addCluster(1, {
      "super.users": "User:kafka;User:bob",
    });
    // Without the formatted storage, it gets a cluster id of its own.
    Deno.removeSync(target.nodes[0].dataDirectory, { recursive: true });
    await target.startKq();
    const address = `localhost:${target.nodes[0].port}`;
    Deno.env.set("KAFKA_OPTS", jaasFlag);
    const job = site.startJob([
      ...`mirror start --from localhost:${site.port} --to ${address} --topics orders`
        .split(" "),
      "--set=source.security.protocol=SASL_PLAINTEXT",
      "--set=source.sasl.kerberos.service.name=kafka",
      "--set=target.security.protocol=SASL_PLAINTEXT",
      `--set=target.sasl.jaas.config=${realm.jaas("bob")}`,
    ]);
    Deno.env.delete("KAFKA_OPTS");
    const bob = { ...site.as("bob"), "bootstrap.servers": address };
    await waitUntil(
      async () => (await site.kq(READ, bob)).out === "one\n",
      job.output,
      WAIT,
    );
    equal(await job.end("SIGTERM"), 0, job.output());
  });

  await t.step(
    "the rules give the principal of ACLs, quotas and audit events",
    async () => {
      for (const name of ["alice", "robert"]) {
        realm.add(`${name}@${FOREIGN_REALM}`);
      }
      await rejects(
        site.connect(site.login(site.as(`alice@${FOREIGN_REALM}`))),
        /no rule .* maps "alice@EXAMPLE.ORG"/,
      );
      const robert = site.as(`robert@${FOREIGN_REALM}`);
      match((await site.kq(READ, robert)).err, /No permission/);
      await outputOf(site.kq("acl add bob read --topic orders", alice));
      equal(await outputOf(site.kq(READ, robert)), "one\n");
      await outputOf(site.kq("quota set --user bob requests=0.001", alice));
      await site.connect(async (channel) => {
        await site.login(robert)(channel);
        await waitUntil(
          async () =>
            (await channel.send(METADATA, 7, { topics: null })).throttleTimeMs >
              0,
          "throttling",
          { ...WAIT, intervalMs: 1 },
        );
        return 0;
      });
      await eventually(async () => {
        const events = await outputOf(
          site.kq(READ.replace("orders", "__kq_audit"), alice),
        );
        match(events, /^(?=.*User:bob).*TOPIC_AUTHORIZATION_FAILED/m);
        match(events, /^(?=.*SASL_AUTHENTICATION_FAILED).*alice@EXAMPLE.ORG/m);
      }, WAIT);
    },
  );

  await t.step(
    "a password does not stand in for a ticket over HTTP",
    async () => {
      using client = Deno.createHttpClient({
        caCerts: [Deno.readTextFileSync(`${site.directory}/ca.pem`)],
      });
      for (const [password, status] of [["wrong", 401], ["secret", 200]]) {
        const response = await fetch(
          `https://${httpAddress.replace("127.0.0.1", "localhost")}/metrics`,
          {
            client,
            headers: { authorization: `Basic ${btoa(`alice:${password}`)}` },
          },
        );
        await response.body?.cancel();
        equal(response.status, status);
      }
    },
  );

  for (const hasHandshake of [true, false]) {
    await t.step(
      `tokens without headers, ${
        hasHandshake ? "after" : "without"
      } SaslHandshake`,
      () =>
        site.connect(async (channel) => {
          const send = hasHandshake
            ? channel.send
            : () => Promise.resolve({ errorCode: 0 } as never);
          await site.login(alice)({ ...channel, versionOf: () => -1, send });
          const { topics } = await channel.send(METADATA, 7, { topics: null });
          ok(topics.some(({ name }) => name === "orders"));
          return 0;
        }),
    );
  }

  await t.step(
    "empty, oversized and replayed tokens are rejected",
    async () => {
      let ticket: Uint8Array = NO_BYTES;
      await site.connect(
        site.login(
          alice,
          (token, index) => index === 0 ? ticket = token : token,
        ),
      );
      await rejects(
        site.connect(site.login(alice, () => ticket)),
        /invalid GSSAPI token$/,
      );
      await rejects(
        site.connect(site.login(alice, () => NO_BYTES)),
        /invalid GSSAPI token/,
      );
      await rejects(
        site.connect(site.login(alice, () => new Uint8Array(65_537))),
        /exceeds the limit/,
      );
      match(
        Deno.readTextFileSync(cluster.nodes[0].logFile),
        /Request is a replay/,
      );
      const unsigned = Uint8Array.of(1, 0, 0, 0);
      await rejects(
        site.connect(
          site.login(alice, (token, index) => index === 2 ? unsigned : token),
        ),
        /invalid GSSAPI token/,
      );
    },
  );

  await t.step(
    "a replaced keytab needs no restart of the broker or a client",
    async () => {
      await site.connect(site.login(alice));
      const next = `${site.directory}/next.keytab`;
      realm.changeKey(BROKER, next);
      match(
        (await site.kq(READ, alice)).err,
        /replace the broker's keytab if it is outdated/,
      );
      Deno.renameSync(next, realm.keytab(BROKER));
      equal(await outputOf(site.kq(READ, alice)), "one\n");
      // This process still has a ticket for the old key. Clients retry after a HostError.
      await rejects(site.connect(site.login(alice)), { name: "HostError" });
      await site.connect(site.login(alice));
    },
  );
});
