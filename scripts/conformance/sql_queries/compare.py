"""Compares seeded random queries on kq sql and DuckDB. See scripts/conformance/sql_duckdb."""

import json
import random
import subprocess
import sys
import tempfile

import duckdb

kq, count, seed = sys.argv[1:]
rng = random.Random(int(seed))
pick = lambda *options: rng.choice(options)
work = tempfile.TemporaryDirectory()
for name in "ab":
    with open(f"{work.name}/{name}.ndjson", "w") as file:
        for n in range(25):
            row = {"i": rng.randint(-2, 4), "d": rng.randint(-8, 8) / 4, "s": pick("a", "ab", "B", "")}
            print(json.dumps({"id": n, **{k: None if rng.random() < 0.25 else v for k, v in row.items()}}), file=file)


def table(alias):
    return f"'{work.name}/{pick('a', 'b')}.ndjson' {alias}"


def number(aliases, depth=2):
    if depth == 0 or rng.random() < 0.5:
        return f"{pick(*aliases)}.{pick('i', 'i', 'd')}"
    a, b = number(aliases, depth - 1), number(aliases, depth - 1)
    return pick(f"({a} {pick('+', '-', '*')} {b})", f"coalesce({a}, 0)", f"abs({a})", f"length({pick(*aliases)}.s)",
                f"case when {condition(aliases, 0)} then {a} else 1 end")


def condition(aliases, depth=2):
    n, s, no = number(aliases, min(depth, 1)), f"{pick(*aliases)}.s", pick("", "not ")
    if depth == 0 or rng.random() < 0.4:
        return pick(f"{n} {pick('=', '<>', '<', '>=')} {number(aliases, 0)}", f"{n} {no}in (1, 2{pick('', ', null')})",
                    f"{n} {no}between 0 and 2", f"{s} {no}like 'a%'", f"{n} is {no}null", f"lower({s}) = 'b'",
                    f"{s} {pick('~', '!~')} '^a.*$'")
    z = f"z{depth}"
    return pick(f"not ({condition(aliases, depth - 1)})",
                f"({condition(aliases, depth - 1)} {pick('and', 'or')} {condition(aliases, depth - 1)})",
                f"{n} {no}in (select {z}.i from {table(z)} where {condition([z], depth - 1)})",
                f"{no}exists (select 1 from {table(z)} where {z}.i = {pick(*aliases)}.i and {condition([z], 0)})",
                f"{n} < (select max({z}.d) from {table(z)} where {z}.s = {s})")


def fraction(depth):
    """A DOUBLE or DECIMAL in standard SQL. Dividing it by an integer shows a function that returns an integer instead."""
    if depth == 0:
        return pick("x.d", "(x.d * 7 + 3)", "(x.d * x.i)", "cast(x.d * 4.875 as decimal(6, 5))", "cast(x.id as double)")
    a, b = fraction(depth - 1), fraction(depth - 1)
    return pick(f"{pick('round', 'trunc', 'floor', 'ceil', 'ceiling', 'abs')}({a})", f"{pick('round', 'trunc')}({a})",
                f"{pick('round', 'trunc')}({a}, {pick(-1, 0)})", f"({a} / {pick(2, 4)})", f"({a} {pick('+', '-')} {b})",
                f"{pick('greatest', 'least', 'coalesce')}({a}, {pick(b, 'x.i', '1')})", f"coalesce(x.i, {a})",
                f"nullif({a}, 1)", f"mod({a}, 2)", f"({a} % 2)", f"power({a}, 2)", f"(sign({a}) * {b})", f"(-{a})",
                f"case when x.i > 0 then x.i else {a} end")


def expression_query():
    value = fraction(pick(1, 2, 3))
    return pick(f"select x.id q, {value} / 8 p, round({value}, 1) r from {table('x')}",
                f"select {pick('round', 'trunc', 'floor')}({pick('sum', 'min', 'max')}({value})) / 8 p from {table('x')}")


def query():
    if rng.random() < 0.3:
        return expression_query()
    aliases, source = ["x"], table("x")
    if rng.random() < 0.4:
        aliases = ["x", "y"]
        on = pick("x.i = y.i", "x.s = y.s and x.i < y.i", "x.i + 1 = y.d")
        source += f" {pick('', 'left', 'right', 'full')} join {table('y')} on {on}"
    rows, n = f"from {source} where {condition(aliases)}", number(aliases)
    order = ", ".join(f"{alias}.id" for alias in aliases)
    aggregate = f"{pick('sum(', 'avg(', 'min(', 'max(', 'count(', 'count(distinct ', 'median(')}{n})"
    frame = pick("", " rows between 2 preceding and 1 following")
    window = pick("row_number()", f"lag({n})", f"sum({n})", f"avg({n})")
    return pick(f"select {pick('', 'distinct ')}{n} p, x.s q {rows}",
                f"select {aggregate} p {rows}",
                f"select x.s q, {aggregate} p {rows} group by x.s having count(*) > {pick(0, 1)}",
                f"select x.id q, {window} over (partition by x.s order by {order}{frame}) p {rows}",
                f"select {n} p {rows} order by p {pick('asc', 'desc')} nulls {pick('first', 'last')} limit 4 offset 1",
                f"select {n} p {rows} {pick('union', 'intersect', 'except')}{pick('', ' all')} select w.i from {table('w')}",
                f"select distinct on (x.s) x.s q, {n} p {rows} order by x.s, {order}",
                f"select x.id q, u.p from {source}, unnest(array[{n}, x.i]) u(p) where {condition(aliases)}",
                f"select p from (select {n} p {rows} order by p nulls last offset 3) t where p > 0",
                f"with c as (select {n} p {rows}) select count(*) p from c l join c r using (p)")


def normal(rows, text):
    cells = [repr([v if v is None or isinstance(v, str) else round(float(v), 9) + 0.0 for v in row]) for row in rows]
    return cells if " limit 4" in text else sorted(cells)


queries = [query() for _ in range(int(count))]
run = subprocess.run([kq, "sql", "-o", "json"], input=";\n".join(queries), text=True, capture_output=True)
results = run.stdout.replace("]\n[", "]\0[").split("\0") if run.stdout else []
differences = 0
for text, result in zip(queries, results):
    ours = normal([row.values() for row in json.loads(result)], text)
    theirs = normal(duckdb.sql(text).fetchall(), text)
    if ours != theirs:
        differences += 1
        print(f"FAIL {text}", ours, theirs, sep="\n  ")
passed = min(len(results), len(queries)) - differences
failed = len(queries) - passed
if run.returncode != 0 or len(results) != len(queries):
    print(f"FAIL kq sql exited with {run.returncode} after {len(results)} of {len(queries)} results")
    print(run.stderr, *queries[len(results):][:1])
    failed = max(failed, 1)
print(f"{passed} passed, {failed} failed, 0 skipped")
sys.exit(failed > 0 or run.returncode != 0)
