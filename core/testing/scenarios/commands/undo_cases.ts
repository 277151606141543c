// Random changes for each command that has --undo-file. The cluster has brokers 1 to 3.

import type { SimRandom } from "../../sim/random.ts";
import { commands } from "../../../../commands/mod.ts";

/** Each has two partitions with two replicas, and the offsets 0 to 4. */
export const TOPICS = ["orders", "pay.v1"];
/** Names that a shell, a CSV reader or the flag parser could take for something else. */
export const NAMES = [
  "billing",
  'it\'s $(x) `y` "z", \\',
  "--yes",
  "two\nEND\nlines ü",
];

/** A command's flags, arguments and standard input. */
export interface CommandInput {
  readonly flags?: readonly string[];
  readonly args?: readonly string[];
  readonly stdin?: string;
}

export interface UndoCase extends CommandInput {
  /** Commands that run before the state is recorded, and after it is compared. */
  readonly setup?: readonly (readonly [command: string, input: CommandInput])[];
  readonly cleanup?: UndoCase["setup"];
  /** True if the flags may be invalid. The command must then change nothing. */
  readonly mayBeRejected?: boolean;
  /** An error that rejects only a part. The command must then name what it has changed. */
  readonly partialError?: RegExp;
  /** The facts of the cluster that may differ after an undo that has this warning. */
  readonly loss?: { readonly warning: RegExp; readonly facts: RegExp };
}

const SETTINGS:
  readonly (readonly [entity: readonly string[], items: readonly string[]])[] =
    [
      [["topic", "orders"], [
        "retention.ms=30d",
        "retention.ms=-1",
        "max.message.bytes=5MB",
        "max.message.bytes=70001",
        "leader.replication.throttled.replicas=7:1,8:2",
        "leader.replication.throttled.replicas=",
      ]],
      [["broker", "default"], [
        "log.retention.ms=9d",
        "log.retention.ms=10d",
        "log.cleaner.backoff.ms=20s",
      ]],
      [["broker", "2"], ["log.retention.ms=11d", "log.cleaner.backoff.ms=21s"]],
      [["group", NAMES[1]], [
        "share.auto.offset.reset=earliest",
        "share.auto.offset.reset=latest",
        "consumer.session.timeout.ms=50s",
      ]],
    ];

const keyOf = (item: string): string => item.split("=")[0];

/** One or two items with different keys. */
function someItems(random: SimRandom, items: readonly string[]): string[] {
  return [
    ...new Map(
      [random.pick(items), random.pick(items)].map((
        item,
      ) => [keyOf(item), item]),
    ).values(),
  ];
}

/** From each list of alternatives, one flag or none. */
function someFlags(random: SimRandom, ...lists: readonly string[][]): string[] {
  return lists.flatMap((list) => random.chance(0.6) ? [random.pick(list)] : []);
}

const moveFlags = (random: SimRandom): string[] =>
  someFlags(random, ["--throttle=5MB/s"], ["--detach", "--concurrency=1"]);
const group = (random: SimRandom): string => random.pick([...NAMES, "new"]);
const place = (random: SimRandom): string =>
  random.pick(TOPICS) + random.pick(["", ":0", ":1"]);

function aclFlags(random: SimRandom): string[] {
  return [
    ...random.pick([["--cluster"], ["--topic=ord", "--prefix"], ["--topic=*"], [
      `--group=${NAMES[1]}`,
      "--transactional-id=t",
    ]]),
    ...random.pick([[], ["--deny"]]),
  ];
}

function quotaFlags(random: SimRandom): string[] {
  return random.pick([[`--user=${random.pick(NAMES)}`], [
    "--user=alice",
    "--client-defaults",
  ], [`--client=${random.pick(NAMES)}`]]);
}

function planOf(topic: string, ...replicas: readonly number[][]): string {
  return JSON.stringify({
    partitions: replicas.map((replicas, partition) => ({
      topic,
      partition,
      replicas,
    })),
  });
}

const UNDO_CASES: Readonly<
  Record<string, (random: SimRandom) => UndoCase>
> = {
  "apply": (random) => ({
    // --prune deletes this topic, and Apache Kafka cannot restore it.
    setup: [["topic create", { args: ["pay.old"] }], ["produce", {
      args: ["pay.old"],
      stdin: "a\n",
    }]],
    loss: { warning: /this cluster has no trash/, facts: /pay\.old/ },
    cleanup: [["topic delete", {
      args: ["pay.old"],
      flags: ["--yes", "--purge", "--if-exists"],
    }]],
    args: ["-"],
    flags: ["--yes", ...someFlags(random, ["--prune"], ["--throttle=5MB/s"])],
    stdin: JSON.stringify({
      prefixes: ["ord", "pay"],
      topics: [{
        name: "orders",
        replicationFactor: random.pick([2, 3]),
        config: { "retention.ms": random.pick(["40d", "41d"]) },
      }, { name: "pay.v1" }],
      acls: [{
        principal: "ann",
        operations: ["read", "delete"],
        group: "payments",
      }],
      quotas: [{
        user: "payroll",
        producer_byte_rate: random.pick([7000, 8000]),
      }],
    }),
  }),
  "offset reset": (random) => ({
    args: [group(random), group(random)],
    flags: [
      `--topic=${place(random)}`,
      random.pick([
        "--to-earliest",
        "--to-latest",
        "--to-offset=3",
        "--to-offset=77",
      ]),
      "--execute",
    ],
  }),
  "offset seek": (random) => ({
    args: [random.pick([group(random), "queue"]), place(random), "3"],
    flags: ["--execute"],
  }),
  "offset copy": (random) => ({
    flags: [
      `--from=${random.pick(NAMES)}`,
      `--to=${group(random)}`,
      "--execute",
    ],
  }),
  "offset import": (random) => ({
    args: ["-", group(random)],
    flags: ["--execute"],
    stdin: "orders,1,2\npay.v1,0,4",
  }),
  "offset delete": (random) => ({
    args: [random.pick([...NAMES, "queue"])],
    flags: [random.pick(["--all-topics", "--topic=orders"]), "--yes"],
  }),
  "group delete": (random) => ({
    args: [random.pick(NAMES), random.pick([...NAMES, "queue"])],
    flags: ["--yes"],
  }),
  "config set": (random) => {
    const [entity, items] = random.pick(SETTINGS);
    return {
      setup: [["config set", { args: [...entity, random.pick(items)] }]],
      args: [...entity, ...someItems(random, items)],
      // The end of a later throttle would delete an empty list of throttled replicas.
      cleanup: [["config unset", {
        args: [...entity, ...new Set(items.map(keyOf))],
      }]],
    };
  },
  "config unset": (random) => {
    const [entity, items] = random.pick(SETTINGS);
    const keys = [...entity, ...new Set(items.map(keyOf))];
    return {
      setup: [["config set", {
        args: [...entity, ...someItems(random, items)],
      }]],
      args: keys,
      cleanup: [["config unset", { args: keys }]],
    };
  },
  "topic alter": (random) => {
    const args = random.pick([["wide"], ["wide", "wide2"]]);
    const factor = someFlags(
      random,
      [1, 3, 3, 4].map((count) => `--replication-factor=${count}`),
    );
    return {
      setup: [["topic create", {
        args,
        flags: [
          "--replica-assignment=1:2,2:3",
          "--config=segment.ms=2d",
          `--config=min.insync.replicas=${1 + random.below(2)}`,
        ],
      }]],
      args,
      flags: [
        ...factor,
        ...someFlags(
          random,
          ["--config=segment.bytes=20MB", "--config=retention.ms=1s"],
          ["--delete-config=segment.ms"],
          [
            "--config=min.insync.replicas=1",
            "--config=min.insync.replicas=2",
            "--delete-config=min.insync.replicas",
          ],
          ["--partitions=1", "--partitions=3", "--partitions=4"],
          ...factor.map(() => ["--throttle=5MB/s"]),
        ),
      ],
      mayBeRejected: true,
      partialError: /INVALID_PARTITIONS/,
      loss: {
        warning: /cannot restore the partition count/,
        facts: /"wide2?",("partition":)?[23]\b/,
      },
      cleanup: [["topic delete", { args, flags: ["--yes", "--purge"] }]],
    };
  },
  "topic delete": (random) => ({
    args: random.pick([TOPICS, [random.pick(TOPICS)]]),
    flags: ["--yes", ...someFlags(random, ["--regex"])],
  }),
  "acl add": (random) => {
    const [user, flags] = [random.pick(NAMES), aclFlags(random)];
    return {
      setup: [["acl add", { args: [user, "describe"], flags }]],
      args: [user, "describe", "all"],
      flags: [...flags, random.pick(["--host=*", "--host=127.0.0.2"])],
    };
  },
  "acl remove": (random) => {
    const [user, flags] = [random.pick(NAMES), aclFlags(random)];
    return {
      setup: [["acl add", { args: [user, "describe"], flags }], ["acl add", {
        args: [user, "all"],
        flags: [...flags, "--host=127.0.0.2"],
      }]],
      args: [user, ...random.pick([[], ["describe", "all"]])],
      flags: [...flags, "--yes"],
    };
  },
  "quota set": (random) => {
    const flags = quotaFlags(random);
    return {
      setup: [["quota set", {
        args: [random.pick(["requests=12.5", "requests=0.0000001"])],
        flags,
      }]],
      args: ["requests=70", "produce=2MB/s"],
      flags,
    };
  },
  "quota unset": (random) => {
    const flags = quotaFlags(random);
    return {
      setup: [["quota set", {
        args: ["requests=12.5", "consume=3MiB"],
        flags,
      }]],
      args: random.pick([[], ["consume", "produce"]]),
      flags,
    };
  },
  "reassign execute": (random) => ({
    args: ["-"],
    flags: moveFlags(random),
    stdin: planOf(random.pick(TOPICS), random.pick([[3], [2, 1], [3, 2, 1]]), [
      1,
      3,
    ]),
  }),
  "reassign cancel": () => ({
    // A standing throttle keeps the reassignment in progress.
    setup: [
      ["topic create", {
        args: ["slow"],
        flags: [
          "--replica-assignment=1",
          "--config=follower.replication.throttled.replicas=*",
        ],
      }],
      ["produce", {
        args: ["slow"],
        stdin: `${"x".repeat(600_000)}\n`.repeat(6),
      }],
      ["config set", {
        args: ["broker", "3", "follower.replication.throttled.rate=1024"],
      }],
      ["reassign execute", {
        args: ["-"],
        flags: ["--detach"],
        stdin: planOf("slow", [3]),
      }],
    ],
    flags: ["--all"],
    cleanup: [
      ["reassign cancel", { flags: ["--all"] }],
      ["topic delete", { args: ["slow"], flags: ["--yes", "--purge"] }],
      ["config unset", {
        args: ["broker", "3", "follower.replication.throttled.rate"],
      }],
    ],
  }),
  "broker demote": (random) => ({ args: [random.pick(["1", "2"])] }),
  "broker promote": () => ({
    setup: [["broker demote", { args: ["1"] }]],
    args: ["1"],
    cleanup: [["broker promote", { args: ["1"] }]],
  }),
  "broker drain": (random) => ({
    args: [random.pick(["1", "2"])],
    flags: moveFlags(random),
  }),
  "broker add": (random) => ({
    flags: moveFlags(random),
    setup: [["broker drain", { args: ["3"] }]],
    args: ["3"],
    cleanup: [["broker add", { args: ["3"] }]],
  }),
};

/** Any command that has one of these switches accepts it with its other flags. */
const FREE_SWITCHES = [
  "additional",
  "allow-hidden",
  "allow-partial",
  "export",
  "force",
  "if-exists",
  "live",
  "preserve-throttles",
];

/** The names of the commands that have --undo-file. */
export async function commandsWithUndo(): Promise<string[]> {
  const loaded = await Promise.all(commands.map(({ load }) => load()));
  const names = commands.filter((_, index) =>
    "undo-file" in loaded[index].default.flags
  ).map(({ name }) => name);
  return [...new Set([...Object.keys(UNDO_CASES), ...names])];
}

/** A random change. A command without a row runs its first example. */
export async function undoCaseOf(
  name: string,
  random: SimRandom,
): Promise<UndoCase> {
  const { flags, examples } =
    (await commands.find((each) => each.name === name)!.load()).default;
  const change = UNDO_CASES[name]?.(random) ??
    { flags: examples[0].slice(`kq ${name} `.length).split(" ") };
  const switches = FREE_SWITCHES.filter((flag) =>
    flag in flags && random.chance(0.3)
  ).map((flag) => `--${flag}`);
  const given = change.flags ?? [];
  return {
    ...change,
    flags: [...given, ...switches.filter((flag) => !given.includes(flag))],
  };
}
