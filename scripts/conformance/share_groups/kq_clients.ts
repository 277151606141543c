// kq's own share consumer and commands.

import { deepStrictEqual, match, ok, strictEqual } from "node:assert/strict";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import { denoCommand, KqProcess } from "../../harness/kq_process.ts";
import { ManagedProcess } from "../../harness/process.ts";
import { linesOf, numbers, type Scenario, type Scene } from "./scene.ts";

/** The arguments of a worker whose jobs append `VALUE@DELIVERY` to a file, then run `script`. */
function worker(
  { directory }: Scene,
  name: string,
  flags: string,
  script: string,
) {
  const file = `${directory}/${name}.jobs`;
  Deno.writeTextFileSync(file, "", { append: true });
  return {
    argv: [
      ...`queue work ${name} -g ${name} ${flags}`.split(" "),
      "--",
      "sh",
      "-c",
      `v=$(cat); echo "$v@$KQ_RECORD_DELIVERY_COUNT" >>"$0"; ${script}`,
      file,
    ],
    jobs: () => linesOf(Deno.readTextFileSync(file)).sort(),
  };
}

function spawn(
  scene: Scene,
  [noun, verb, ...rest]: readonly string[],
): KqProcess {
  const log = `${scene.directory}/workers.log`;
  return new KqProcess([noun, verb, "-b", scene.bootstrap, ...rest], {
    out: log,
    err: log,
  });
}

async function json(scene: Scene, command: string) {
  return JSON.parse(await scene.kq(`${command} -o json`));
}

export const kqClients: readonly Scenario[] = [{
  name: "kq queue work, kq queue redrive",
  run: async (scene) => {
    await scene.createQueue(
      "jobs",
      3,
      await scene.createDeadLetterTopic("jobs"),
      "share.delivery.count.limit=2",
    );
    await scene.kq("produce jobs -k : -H trace=7", "key:bad\n");
    const first = worker(
      scene,
      "jobs",
      "--concurrency 3 --until-empty",
      "case $v in 1) exit 1;; bad) exit 65;; esac",
    );
    await scene.kq(first.argv);
    deepStrictEqual(first.jobs(), ["0@1", "1@1", "1@2", "2@1", "bad@1"]);
    await scene.kq("consume dlq.jobs -n 2");
    strictEqual(
      (await json(scene, "queue redrive dlq.jobs --dry-run")).length,
      2,
    );
    const [sent, ...others] = await json(
      scene,
      "queue redrive dlq.jobs --grep bad",
    );
    deepStrictEqual([sent.source, sent.sentTo, others], [
      "jobs:0:3",
      "jobs:0:4",
      [],
    ]);
    deepStrictEqual(
      (await json(scene, "queue redrive dlq.jobs")).map((
        { source }: typeof sent,
      ) => source),
      ["jobs:0:1"],
    );
    deepStrictEqual(await json(scene, "queue redrive dlq.jobs"), []);
    strictEqual(
      await scene.kq([
        "consume",
        "jobs",
        "--share",
        "-g",
        "jobs",
        "--until-end",
        "-f",
        "%k:%v %h{%k=%v }\\n",
      ]),
      "key:bad trace=7 kq.redrive.count=1 \n:1 kq.redrive.count=1 \n",
    );
  },
}, {
  name: "kq queue work: a job outlasts its lock; SIGTERM drains",
  run: async (scene) => {
    await scene.createQueue("long", 3, "share.record.lock.duration.ms=10000");
    const { argv, jobs } = worker(scene, "long", "--concurrency 2", "sleep 14");
    const process = spawn(scene, argv);
    try {
      await waitUntil(() => jobs().length === 2, "two jobs");
    } finally {
      strictEqual(await process.end("SIGTERM"), 0);
    }
    await scene.kq(worker(scene, "long", "--until-empty", "true").argv);
    deepStrictEqual(jobs(), ["0@1", "1@1", "2@1"]);
  },
}, {
  name:
    "kq queue work: a killed worker's record is delivered again; a job times out",
  run: async (scene) => {
    await scene.createQueue("killed", 1);
    const { argv, jobs } = worker(
      scene,
      "killed",
      "--concurrency 1",
      "sleep 3",
    );
    const process = spawn(scene, argv);
    await waitUntil(() => jobs().length === 1, "the job").finally(() =>
      process.end("SIGKILL")
    );
    const { exitCode, stderr } = await scene.attempt(
      worker(scene, "killed", "-n 1 --job-timeout 1s", "exec sleep 30").argv,
    );
    strictEqual(exitCode, 0, stderr);
    match(stderr, /attempt 2: timed out after 1000 ms; released/);
  },
}, {
  name: "kq group, offset, wait, top and doctor",
  run: async (scene) => {
    await scene.createQueue(
      "lag",
      10,
      "errors.deadletterqueue.topic.name=dlq.missing",
    );
    deepStrictEqual(
      linesOf(await scene.kq("consume lag --share -g lag -n 4")),
      numbers(4),
    );
    const [{ type, lag }] = await json(scene, "group describe lag");
    deepStrictEqual([type, lag], ["share", 6]);
    deepStrictEqual(
      (await json(scene, "group list --type share --topic lag")).map((
        { lag }: { lag: number },
      ) => lag),
      [6],
    );
    match(
      await scene.kq("top --view groups --once --interval 200ms"),
      / 6 +0 +0 +Empty +lag$/m,
    );
    const { exitCode, stdout } = await scene.attempt(["doctor"]);
    strictEqual(exitCode, 1, stdout);
    match(stdout, /group "lag" has no members and a lag of 6/);
    match(
      stdout,
      /dead-letter topic "dlq.missing" of group "lag" does not exist/,
    );
    await scene.kq("offset seek lag lag:0 8 --execute");
    strictEqual(await scene.kq("offset export lag"), "lag,0,8\n");
    await scene.kq("offset copy --from lag --to lag-copy --share --execute");
    strictEqual(
      await scene.kq("consume lag --share -g lag-copy -n 2"),
      "8\n9\n",
    );
    await scene.awaitNoLag("lag-copy");
    await scene.kq("offset delete lag --topic lag --yes");
    strictEqual(await scene.kq("offset export lag"), "");
    await scene.kq("group delete lag --yes");
  },
}, {
  name: "kq config, apply and export, for groups",
  run: async (scene) => {
    const file = `${scene.directory}/groups.yaml`;
    Deno.writeTextFileSync(
      file,
      "groups:\n  - name: applied\n    config:\n      consumer.session.timeout.ms: 50000\n",
    );
    await scene.kq(`apply ${file}`);
    await scene.kq(`apply ${file} --dry-run`);
    const [{ value, source }] = await json(
      scene,
      "config get group applied consumer.session.timeout.ms",
    );
    deepStrictEqual([value, source], ["50000", "DYNAMIC_GROUP_CONFIG"]);
    match(
      await scene.kq("export --only groups"),
      /name: applied\s+config:\s+consumer.session.timeout.ms: .?50000/,
    );
    const [{ newValue }] = await json(
      scene,
      "config unset group applied consumer.session.timeout.ms",
    );
    strictEqual(newValue, "45000");
  },
}, {
  name:
    "createShareConsumer: examples/queue_worker.ts, with transaction markers",
  run: async (scene) => {
    await scene.kq("topic create emails --partitions 3");
    await scene.kq("config set group mailers share.auto.offset.reset=earliest");
    await scene.kq(
      "produce emails --transactional-id mail",
      "a@example.com\nnobody\nb@example.com\n",
    );
    const log = `${scene.directory}/example.log`;
    const process = new ManagedProcess(
      denoCommand("examples/queue_worker.ts"),
      { out: log, err: log },
      { KAFKA_BOOTSTRAP_SERVERS: scene.bootstrap },
    );
    try {
      await scene.awaitNoLag("mailers");
    } finally {
      strictEqual(await process.end("SIGTERM"), 0);
    }
    const lines = linesOf(Deno.readTextFileSync(log));
    const warnings = lines.filter((line) => /kq: .* discarded/.test(line));
    strictEqual(warnings.length, 1, lines.join("\n"));
    deepStrictEqual(lines.filter((line) => line !== warnings[0]).sort(), [
      "sent to a@example.com",
      "sent to b@example.com",
    ]);
  },
}, {
  name: "redelivery backoff, delivery time, and headers of dead letters",
  isKqOnly: true,
  run: async (scene) => {
    await scene.createQueue(
      "later",
      0,
      await scene.createDeadLetterTopic("later"),
      "share.delivery.count.limit=3",
      "share.redelivery.backoff.ms=1000",
      "share.delivery.time.header=not-before",
      "errors.deadletterqueue.copy.headers.enable=true",
    );
    const dueMs = Date.now() + 3000;
    await scene.kq(`produce later -H not-before=${dueMs}`, "late\n");
    const { argv, jobs } = worker(
      scene,
      "later",
      "--until-empty",
      'date +%s%3N >>"$0"; exit 1',
    );
    await scene.kq(argv);
    const times = jobs().filter((line) => !line.includes("@")).map(Number);
    ok(
      times[0] >= dueMs && times[1] >= times[0] + 1000 &&
        times[2] >= times[1] + 2000,
      `${dueMs}: ${times}`,
    );
    match(await scene.kq("consume dlq.later -n 1 -f %h{%k,}"), /not-before,/);
  },
}];
