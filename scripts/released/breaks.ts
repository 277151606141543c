// The deliberate breaks since the latest release. scripts/release empties this table.
//
// To add a break:
//
// 1. Add a row to "What you must do" in the first section of CHANGELOG.md.
// 2. Run the comparisons. Each prints its differences as lines that start with their kind.
//      interface:, data:   scripts/test --no-check scripts/released/released_test.ts
//      program NAME:       scripts/test --no-check scripts/released/programs_test.ts --filter ": NAME"
//      types:              scripts/deno run -A scripts/released/declarations/check.ts
// 3. Add a row here: some words of the changelog's row, and then the differences that it explains.
//    A string allows the lines that start with it, and a regular expression the lines that it
//    matches. Only a string that starts with `data: ` can allow a difference in stored data.
//
// If a line in programs/ now needs a flag, add the flag there and allow that one call. The later
// lines are then still compared.

/** Words of the changelog's entry, and the differences that the entry explains. */
export type Break = readonly [entry: string, ...allowed: (string | RegExp)[]];

// deno-fmt-ignore
export const BREAKS: readonly Break[] = [
  ["imports from `core/`", "interface: import core/"],
  ["a call of `GET /config/SUBJECT`", "data: GET /config/extra is gone"],
  ["with `group.id` in a client file", /^program client_files: echo group\.id=(cron|steps|queue|app|dump) /],
  ["It starts at the oldest job", /^program manual_0\.9\.9: queues\.md: kq (topic create dlq\.emails|config set group mailers errors)/],
  ["OAuth with an audience but no issuer", /^interface: .*sasl.oauthbearer.allow.unverified.issuer/, "program brokers: strict OAuth without an issuer: broker"],
  ["several brokers without `default.replication.factor`", "program manual_0.10.0: questions.md: kq topic create shop.", "program manual_0.9.9: operations.md: kq topic create prices"],
  ["scripts that shorten a retention", /^program \w+: .*(kq config set topic (test-2 retention.ms=100|a retention.ms=1000 # varies)|kq apply topics.yaml # varies)$/],
  ["add partitions to a compacted topic", "program commands: kq topic alter prices --partitions 4"],
  ["records that are older than the topic's retention", /^program \w+: .*orders \| kq produce (orders|\$topic)( -p 0)? -i ndjson(; done)?$/, "interface: $ kq produce orders -i ndjson is gone", "program formats: kq produce odd -i ndjson escaped.ndjson", "program backup: kq backup restore --from backups -t orders --rename orders=orders-old # varies"],
  ["a program that loads `kq consume -o csv`", "program formats: kq consume odd --until-end -o csv"],
  ["a reader of nested values in `kq sql` exports", "program formats: kq consume odd --until-end -o parquet "],
  ["to reject a key or value that is not a string", /^program formats: printf .*'\{"key":7,"value":\{"id":/],
  // In these two commands, --force was an alias. It is now a flag that includes the former meaning.
  ["`backup restore --overwrite` needs `--force`", "program aliases: kq backup restore --yes"],
  ["scripts that move a group forward to an offset", "program aliases: kq streams reset --live"],
];
