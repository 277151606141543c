// A table with PostgreSQL's common types, and rows with their ordinary and extreme values.

/** A column's type, and its values as SQL. */
const COLUMNS: readonly (readonly [type: string, ...values: string[]])[] = [
  ["bool", "true", "false"],
  ["int2", "1", "-32768"],
  ["int4", "1", "-2147483648"],
  ["int8", "9007199254740993", "-9223372036854775808"],
  ["oid", "4294967295"],
  ["float4", "1.1", "'NaN'", "3.4e38", "'-Infinity'", "100"],
  [
    "float8",
    "0.1",
    "'Infinity'",
    "1e-300",
    "0.30000000000000004",
    "123456789012",
  ],
  ["numeric(10,2)", "12.34", "-1.28", "0", "'NaN'", "1.28", "-1.29"],
  ["numeric(30,0)", "123456789012345678901234567890", "-1"],
  [
    "numeric",
    "1.5",
    "0.000000000000000000001234567890123456789",
    "-100",
    "1.50",
    "'NaN'",
  ],
  ["money", "12.34", "-1234567.89"],
  [
    "text",
    "'plain'",
    "''",
    `E'tab\\t line\\n back\\\\slash "quote" \\\\N \\x01 é 😀'`,
    "'NULL'",
  ],
  ["varchar(20)", "'ada'"],
  ["char(5)", "'ab'"],
  ["bytea", "'\\x00ff10'", "''"],
  ["uuid", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'"],
  ["json", `'{"n": 9007199254740993,  "a":[1, 2]}'`, `'[1,2]'`],
  [
    "jsonb",
    `'{"n": 9007199254740993, "s": "a\\"}b", "f": 1.10}'`,
    `'"text"'`,
    "'12'",
  ],
  [
    "date",
    "'2026-01-02'",
    "'1969-12-31'",
    "'0001-01-01'",
    "'0044-03-15 BC'",
    "'infinity'",
    "'-infinity'",
  ],
  ["time", "'01:04:05.123456'", "'00:00'", "'24:00'"],
  ["time(3)", "'01:04:05.123'"],
  ["timetz", "'01:04:05.123456+02'", "'23:00-05:30'", "'10:00:00.5+00'"],
  [
    "timestamp",
    "'2026-01-02 01:04:05.123456'",
    "'1969-12-31 23:59:59.5'",
    "'9999-12-31 23:59:59.999999'",
    "'infinity'",
    "'-infinity'",
  ],
  [
    "timestamp(3)",
    "'2026-01-02 01:04:05.123'",
    "'1969-12-31 23:59:59.5'",
    "'infinity'",
  ],
  ["timestamp(0)", "'2026-01-02 01:04:05'"],
  [
    "timestamptz",
    "'2026-01-02 03:04:05.123456+02'",
    "'2026-01-02 00:00Z'",
    "'1900-01-01 00:00:00.5Z'",
    "'infinity'",
    "'-infinity'",
  ],
  ["timestamptz(3)", "'2026-01-02 03:04:05.12+02'", "'2026-01-02 00:00Z'"],
  ["timestamptz(0)", "'2026-01-02 03:04:05+02'"],
  [
    "interval",
    "'1 year 2 months 3 days 04:05:06.789'",
    "'-1 day 1 second'",
    "'0'",
    "'-0.000001 seconds'",
    "'90 minutes'",
  ],
  ["bit(1)", "'1'", "'0'"],
  ["bit(10)", "'1000000011'", "'0000000001'", "'0000000000'"],
  ["varbit(20)", "'101'"],
  ["inet", "'192.0.2.1'", "'2001:db8::/32'"],
  ["cidr", "'192.0.2.0/24'"],
  ["macaddr", "'08:00:2b:01:02:03'"],
  ["int4range", "'[1,5)'", "'empty'"],
  ["tstzrange", "'[2026-01-01 00:00Z,)'"],
  ["daterange", "'[2026-01-01,2026-02-01)'"],
  ["point", "'(1.5,-2)'"],
  ["tsvector", "'a fat cat'"],
  ["mood", "'happy'"],
  ["price", "9.99"],
  ["hstore", `'a=>1, "b c"=>NULL, "q\\""=>"x, y"'`, "''"],
  ["citext", "'Ada'"],
  ["int4[]", "'{1,NULL,3}'", "'{}'"],
  ["int8[]", "'{9007199254740993}'"],
  ["text[]", `array['a,b', 'NULL', null, '', 'q"\\', '{x}']`],
  ["bool[]", "'{t,f}'"],
  ["float8[]", "'{1.5,2}'"],
  ["numeric(10,2)[]", "'{12.34,-1}'"],
  ["uuid[]", "'{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}'"],
  ["date[]", "'{2026-01-02}'"],
  ["timestamptz[]", `'{"2026-01-02 03:04:05.123456+02"}'`],
  ["jsonb[]", `array['{"a": 1}'::jsonb]`],
  ["mood[]", "'{happy,sad}'"],
];

/** A superuser runs it first. */
export const EXTENSIONS_SQL =
  "create extension hstore; create extension citext";

export const TYPES_TABLE_SQL = `
  create type mood as enum ('happy', 'sad'); create domain price as numeric(8,2);
  create table types (id int primary key, ${
  COLUMNS.map(([type]) => `"${type}" ${type}`).join()
})`;

/** Inserts seven rows from this id on. The last one has only nulls. */
export function typeRowsSql(firstId: number): string {
  const rows = Array.from(
    { length: 7 },
    (_, row) =>
      `(${firstId + row}, ${
        COLUMNS.map((column) => column[row + 1] ?? "null").join()
      })`,
  );
  return `insert into types values ${rows.join()}`;
}
