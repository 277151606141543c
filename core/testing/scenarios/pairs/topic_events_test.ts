// Every ordered pair of events in the life of a tiered topic, one topic for each pair, while
// mirrors and backups run. The source, both kinds of mirror topic and a restored backup must
// have the records of a model.

import { deepEqual, doesNotMatch, equal } from "node:assert/strict";
import {
  type MirrorWorld,
  type SimSite,
  withSites,
} from "../../fixtures/mirror_world.ts";
import { caseCount } from "../../thoroughness.ts";

const TIERED =
  "-c remote.storage.enable=true -c local.retention.ms=1000 -c segment.ms=1000";
const BACKUP = "backup create --to /backups";
/** Long enough for a mirror to catch up, and for closed segments to leave the brokers' disks. */
const SETTLE_MS = 12_000;
const SHORT_RETENTION_MS = 3_600_000;

/** A topic, and what it must contain. */
class Subject {
  /** The committed values, by partition. */
  partitions: string[][] = [[]];
  /** Its mirror topics must be deleted, as the manual says. */
  isRecreated = false;
  #count = 0;

  constructor(readonly site: SimSite, readonly name: string) {}

  /** The first record is older than the short retention, and has a segment of its own. */
  async create(nowMs: number): Promise<void> {
    await this.site.kq(
      `topic create ${this.name} --replica-assignment 1:2 ${TIERED}`,
    );
    const value = this.nextValue(),
      timestamp = Math.floor(nowMs) - 2 * SHORT_RETENTION_MS;
    await this.site.write(this.name, [
      JSON.stringify({ value: `old-${value}`, timestamp }),
    ], "-i ndjson --yes");
    this.partitions = [[`old-${value}`]];
  }

  nextValue(): string {
    return `v${this.#count++}`;
  }

  async write(): Promise<void> {
    for (const [partition, values] of this.partitions.entries()) {
      const added = [this.nextValue(), this.nextValue()];
      await this.site.write(this.name, added, `-p ${partition}`);
      values.push(...added);
    }
  }

  async assign(
    change: (replicas: readonly number[]) => number[],
  ): Promise<void> {
    const { image } = this.site.brokers[0].broker.cluster;
    const replicas = change(
      image.topics.get(this.name)!.partitions[0].replicas,
    );
    const partitions = [{ topic: this.name, partition: 0, replicas }];
    await this.site.kq("reassign execute -", JSON.stringify({ partitions }));
  }

  alter(flags: string): Promise<unknown> {
    return this.site.kq(`topic alter ${this.name} ${flags} --yes`);
  }
}

/** An event may return a second half, which runs after the mirrors and a backup have seen the first. */
type Event = (
  topic: Subject,
  world: MirrorWorld,
) => Promise<void | (() => Promise<unknown>)>;

const EVENTS: Record<string, Event> = {
  async leader(topic) {
    await topic.assign((replicas) => replicas.toReversed());
    await topic.site.attempt(`election preferred ${topic.name}`);
  },
  async reassign(topic) {
    await topic.assign((
      replicas,
    ) => [[1, 2, 3].find((id) => !replicas.includes(id))!, replicas[1]]);
  },
  async partition(topic) {
    await topic.alter(`--partitions ${topic.partitions.push([])}`);
  },
  async purge({ site, name, partitions }) {
    const [, second] = await site.read(`${name}:0`, "-f %o\\n");
    await site.kq(`topic purge ${name}:0 --before ${second} --yes`);
    partitions[0].shift();
  },
  async empty(topic) {
    await topic.site.kq(`topic purge ${topic.name} --all --yes`);
    topic.partitions = topic.partitions.map(() => []);
  },
  async retention(topic) {
    await topic.alter(`-c retention.ms=${SHORT_RETENTION_MS} --yes`);
    topic.partitions[0] = topic.partitions[0].filter((value) =>
      !value.startsWith("old-")
    );
  },
  async transactions(topic) {
    const { site, name, partitions: [values] } = topic;
    const producer = await site.begin(name, name, ["aborted"]);
    await producer.abortTransaction();
    producer.beginTransaction();
    const value = topic.nextValue();
    await producer.send({ topic: name, partition: 0, value });
    return async () => {
      await producer.commitTransaction();
      await producer.close();
      values.push(value);
    };
  },
  async undelete({ site, name }) {
    await site.kq(`topic delete ${name} --yes`);
    return () => site.kq(`topic undelete ${name}`);
  },
  async recreate(topic, world) {
    await topic.site.kq(`topic delete ${topic.name} --yes`);
    await topic.create(world.user.host.clock.wallMs());
    topic.isRecreated = true;
  },
  async tiering(topic) {
    await topic.alter(
      "-c remote.storage.enable=false -c remote.log.delete.on.disable=true",
    );
    return async () => {
      // Only the local segments stay. The others are lost on purpose.
      for (const [partition, values] of topic.partitions.entries()) {
        const { length } = await topic.site.read(`${topic.name}:${partition}`);
        values.splice(0, values.length - length);
      }
      await topic.alter("-c remote.storage.enable=true");
    };
  },
  async copying(topic) {
    await topic.alter(
      "-c remote.log.copy.disable=true -c local.retention.ms=-2",
    );
    return () =>
      topic.alter(
        "-c remote.log.copy.disable=false -c local.retention.ms=1000",
      );
  },
};

const NAMES = Object.keys(EVENTS);
/** Each round has every event in both places. The test suite runs one round. */
const ROUNDS = NAMES.map((_, round) =>
  NAMES.map((
    first,
    index,
  ) => [first, NAMES[(index + round + 3) % NAMES.length]])
).slice(0, caseCount(1, NAMES.length));

const SITE = {
  "auto.create.topics.enable": "false",
  "auto.leader.rebalance.enable": "false",
  "remote.log.manager.task.interval.ms": 2000,
  "log.retention.check.interval.ms": 2000,
  "log.initial.task.delay.ms": 0,
};

async function valuesOf(
  site: SimSite,
  name: string,
  { partitions }: Subject,
): Promise<string[][]> {
  const values = partitions.map((): string[] => []);
  for (const line of await site.read(name, "-f %p:%v\\n")) {
    const [partition, value] = line.split(":");
    values[Number(partition)].push(value);
  }
  return values;
}

function testPairs(pairs: readonly string[][]): Promise<void> {
  return withSites(
    { brokerCount: 3, a: SITE, b: SITE, hasTieredStore: true },
    async (world) => {
      const { a, b } = world;
      const topics = pairs.map((pair) => new Subject(a, pair.join("-")));
      const each = <T>(step: (topic: Subject, index: number) => Promise<T>) =>
        Promise.all(topics.map(step));
      const settle = async () => {
        await world.sleep(SETTLE_MS);
        const { exitCode, stderr } = await a.attempt(BACKUP);
        equal(exitCode, 0, stderr);
        doesNotMatch(stderr, /lost or replaced|uploaded again|incomplete/);
      };
      await each((topic) => topic.create(world.user.host.clock.wallMs()));
      const mirrors = [true, false].map((keeps) =>
        world.start(
          `--set keep.offsets=${keeps} --set sync.start.offsets.topics=.* --set emit.heartbeats.enabled=false ` +
            "--set replication.policy.class=DefaultReplicationPolicy",
          `--from ${
            keeps ? "kept" : "translated"
          }=${a.bootstrap} --to b=${b.bootstrap}`,
        )
      );
      await each((topic) => topic.write());
      await settle();
      for (const step of [0, 1]) {
        const rests = await each((topic, index) =>
          EVENTS[pairs[index][step]](topic, world)
        );
        await settle();
        await each(async (topic, index) => {
          await rests[index]?.();
          if (topic.isRecreated) {
            await b.kq(
              `topic delete kept.${topic.name} translated.${topic.name} --yes`,
            );
          }
          topic.isRecreated = false;
          await topic.write();
        });
        await settle();
      }
      await world.sleep(2 * SETTLE_MS);
      for (const mirror of mirrors) await mirror.stop();
      await b.kq(
        "backup restore --from /backups --prefix restored. -c retention.ms=-1",
      );
      // The read caches are lost too.
      a.kill();
      await a.start();
      await world.sleep(SETTLE_MS);
      for (const topic of topics) {
        for (const prefix of ["", "restored.", "kept.", "translated."]) {
          const name = prefix + topic.name;
          deepEqual([name, await valuesOf(prefix ? b : a, name, topic)], [
            name,
            topic.partitions,
          ]);
        }
      }
    },
  );
}

for (const [round, pairs] of ROUNDS.entries()) {
  Deno.test(`tiering, backup and mirror keep the records through pairs of topic events, round ${round}`, () =>
    testPairs(pairs));
}
