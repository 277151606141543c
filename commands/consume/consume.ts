// kq consume

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { withBackupSource } from "../../core/tools/backup/backup_source.ts";
import { FLAGS } from "./_flags.ts";
import { anyOf, chosenPartitions } from "./_topic_choice.ts";
import { type ReadJob, readJob } from "./_read_job.ts";
import { withDecoder } from "../../core/tools/sinks/record_printer.ts";
import { exitCodeAfterSignal } from "./_partial_result.ts";
import { readDirectly } from "./_direct_consume.ts";

export default withBackupSource(command({
  details: `
    In a format, %t is the topic, %p partition, %o offset, %d timestamp, %k key, %v value, %h{%k=%v%,}
    headers with commas between them, %e leader epoch, %K and %V sizes. Modifiers: %v{hex}, {base64},
    {json}; %k{or[TEXT]} for null; %V{big32} and so on; %d{strftime[%F %T]}; %d{typed} with the
    timestamp's type.

    A condition compares key, value, header.NAME, their JSON fields (value.items[0].sku), partition,
    offset or timestamp with == != < <= > >= contains, combined by and, or, not. Quote a number to
    compare it as text: key == 1.1 also matches 1.10, key == "1.1" does not. contains finds text as --grep
    does, and in an array a whole item.

    A search decodes keys and values that have a schema, and prints the stored bytes unless you pass
    --decode. Other binary data, such as Java's numbers, needs --key-type or --value-type. If a search
    cannot compare some records, it prints the other matches, counts those records, and exits with 1.

    --since and --until test each record's timestamp, so they read to the end of each partition.
    --from-offset @TIME and --to-offset @TIME are offsets, and read only the records between them.

    With --group, an offset is committed after its record has been written to a file or read from
    the pipe, so that each is printed at least once. A reader that exits early, as head does, gets
    its last records again. TOPIC:N reads for a group without joining it.
    With a group.id in --command-config, a terminal only reads, and a pipe or a file needs --commit
    or --no-commit. enable.auto.commit=false acts as --no-commit.

    With --output-dir, each record ends up in exactly one file, also after a crash or a rebalance. A
    file is named TOPIC-PARTITION-FIRST-LAST after its offsets, and appears only when it is complete.
    The folder decides where an export continues. With -o parquet, each field of the values gets a
    typed column, and a value that does not fit goes whole into the column _raw.
    Open files are held in memory. If together they exceed 128 MiB and twice --file-size, the largest
    is written early.

    With -- COMMAND after the topics, the command gets each batch on standard input, as a whole
    document in the output format. The batch is committed if the command reads it to the end and
    exits with 0. After a crash, the command can get the last batch's records again. SIGTERM waits for
    the command. -o csv gives a command the values without apostrophes.

    A failed batch is retried, and then halved until one record is left, so the command should load
    all of a batch or nothing. The records before that record are committed, and kq stops. With
    --dead-letter-topic it continues, if a later record succeeds, or an empty batch if there is no
    later record. If the next 100 fail too, kq assumes an outage and waits, with --until-end for about
    three minutes. A record that --reject-code rejects becomes a dead letter at once.

    --last compares the last N records of each partition. With a search or a range, it
    compares all records that match.

    A read without an end waits through an outage of the brokers or the schema registry, unless you
    pass --timeout. SIGTERM ends it with exit code 0. A read that is stopped before its end exits with
    130, or with 143 after SIGTERM.

    With --share, a new group starts at the end. --from-beginning sets the group's
    share.auto.offset.reset=earliest, and --until-end waits until the group has no lag. A group
    without share.isolation.level gets read_committed.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "A topic, or some of its partitions (orders:0,2)",
    many: true,
  }],
  flags: FLAGS,
  permissions: {
    needs: "Read Topic",
    note: "also Read on a group that it joins, and on `_schemas` to decode",
  },
  examples: [
    "kq consume orders --last 10",
    "kq consume orders --count",
    "kq consume orders --from-offset 2",
    "kq consume orders --since 1h --until-end -o ndjson",
    "kq consume orders --by-time -n 100",
    "kq consume orders:0 -s -10 -n 10 -f '%o %k=%v\\n'",
    "kq consume orders --where 'value.order.id == 7' --until-end",
    "kq consume __consumer_offsets --decode both -f '%k %v\\n'",
    "kq consume word-counts --value-type long -f '%k %v\\n'",
    "kq consume orders --group billing",
    "kq consume orders --group lake --output-dir lake -o parquet --until-end",
    "kq consume orders --group loader -o ndjson -- ./load-batch",
    "kq consume orders -g loader --dead-letter-topic dlq.orders -- ./load-batch",
    "kq consume emails --share --group mailers -n 10",
    "kq consume orders --isolation-level read_uncommitted --until-end",
  ],
  finishesItself: true,
  run: async (context, { flags, args, trailingCount = 0 }) => {
    // In `kq consume -- -name`, the dashes only end the flags.
    const topicCount = args.length - trailingCount || args.length;
    const topics = args.slice(0, topicCount);
    const job = await readJob(context, flags, topics, args.slice(topicCount));
    const code = !job.commits || job.group === undefined
      ? await readDirectly(context, job)
      : await (flags.share ? joinShareGroup : joinGroup)(
        context,
        job,
        job.group,
      );
    return exitCodeAfterSignal(context, code, job);
  },
}));

async function joinShareGroup(
  context: CommandContext,
  job: ReadJob,
  group: string,
): Promise<number> {
  const { flags, args, config, countMax, limits } = job;
  const { checkShareFlags, readAsShareGroup } = await import(
    "./_share_consume.ts"
  );
  checkShareFlags(flags, args);
  return await readAsShareGroup(context, {
    config,
    group,
    topics: args,
    fromBeginning: flags["from-beginning"],
    printer: withDecoder(job.printer, job.decoder),
    countMax,
    idleMs: flags["idle-timeout"] ?? Infinity,
    untilEmpty: flags["until-end"],
    patienceMs: limits.clusterMs,
  });
}

async function joinGroup(
  context: CommandContext,
  job: ReadJob,
  group: string,
): Promise<number> {
  const { flags, args, config, expressions, isByHand, decoder } = job;
  const { isolationLevel, countMax, limits, awaitTransactions } = job;
  const { readAsGroup } = await import("./_group_consume.ts");
  const { openSink, tuneForSink } = await import("./_open_sink.ts");
  config.set("group.id", group);
  if (job.destination !== null) tuneForSink(config, job.destination);
  return await readAsGroup(context, {
    config,
    openSink: (context, consumer) => openSink(context, consumer, job),
    decoder,
    ...expressions,
    startFlag: flags["from-beginning"]
      ? "--from-beginning"
      : flags["from-offset"] === undefined
      ? null
      : "--from-offset",
    untilEnd: flags["until-end"],
    isolationLevel,
    countMax,
    idleMs: flags["idle-timeout"] ?? Infinity,
    limits,
    isByHand,
    allowsPartial: flags["allow-partial"],
    pattern: flags.regex ? anyOf(args) : null,
    awaitTransactions,
    choose: (admin) => chosenPartitions(context, admin, args, flags),
  }).finally(() => decoder?.noteSkipped());
}
