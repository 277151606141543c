"""Reads an export with DuckDB, and fails unless it has each id from 0 to COUNT - 1 once.

usage: export_judge.py FOLDER FORMAT COUNT
"""

import sys

import duckdb

folder, extension, count = sys.argv[1], sys.argv[2], int(sys.argv[3])
columns = (
    '_partition as "partition", _offset as "offset", id'
    if extension == "parquet"
    else """ "partition", "offset", (value::json->>'id')::bigint as id"""
)
duckdb.sql(f"""
    create table records as
    select {columns}, filename
    from read_{extension}('{folder}/*', filename = true)""")
found = duckdb.sql("""
    select count(*), count(distinct id), count(distinct ("partition", "offset")), min(id), max(id)
    from records""").fetchall()[0]
assert found == (count, count, count, 0, count - 1), f"rows, ids, offsets, first id, last id: {found}"
files = duckdb.sql("""
    select filename, min("partition"), min("offset"), max("offset") from records group by filename""").fetchall()
for name, partition, first, last in files:
    assert name.endswith(f"-{partition}-{first:012}-{last:012}.{extension}"), f"{name} holds {first} to {last}"
print(f"DuckDB finds each of {count} records once, in {len(files)} {extension} files")
