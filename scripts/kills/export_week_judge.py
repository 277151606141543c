"""Reads the table of export_week.ts, and fails unless it has exactly the records that were sent.

usage: export_week_judge.py duckdb|pyarrow FOLDER SOURCE
"""

import datetime
import json
import sys

judge, folder, source = sys.argv[1:]

if judge == "duckdb":
    import duckdb

    table = duckdb.sql(f"""
        select * replace (epoch_ms(_timestamp) as _timestamp)
        from read_parquet('{folder}/**/*.parquet', union_by_name = true, hive_partitioning = true)""")
    types = dict(zip(table.columns, map(str, table.types)))
    expected = ["BIGINT", "DOUBLE", "VARCHAR", "BOOLEAN", "DATE"]
    rows = [dict(zip(table.columns, row)) for row in table.fetchall()]
else:
    import pyarrow
    import pyarrow.dataset

    files = pyarrow.dataset.dataset(folder, partitioning="hive")
    # This fails if a column has two types.
    schema = pyarrow.unify_schemas([files.schema, *(each.physical_schema for each in files.get_fragments())])
    table = pyarrow.dataset.dataset(folder, partitioning="hive", schema=schema).to_table()
    types = {field.name: str(field.type) for field in schema}
    expected = ["int64", "double", "string", "bool", "date32[day]"]
    at = schema.get_field_index("_timestamp")
    rows = table.set_column(at, "_timestamp", table["_timestamp"].cast("int64")).to_pylist()

assert [types[name] for name in ["id", "amount", "customer", "paid", "due"]] == expected, types


def without_nulls(value):
    if isinstance(value, dict):
        return {name: without_nulls(item) for name, item in value.items() if item is not None}
    if isinstance(value, list):
        return [without_nulls(item) for item in value]
    return value.isoformat() if isinstance(value, datetime.date) else value


with open(source, encoding="utf-8") as lines:
    records = {record["key"]: record for record in map(json.loads, lines)}
assert sorted(row["_key"] for row in rows) == sorted(records), "a record is missing, or repeated"
assert len({(row["_partition"], row["_offset"]) for row in rows}) == len(rows)
unfit_count = 0
for row in rows:
    record = records[row["_key"]]
    value, time = record["value"], record["timestamp"]
    fields = without_nulls({name: cell for name, cell in row.items() if name[0] != "_" and name != "dt"})
    day = datetime.datetime.fromtimestamp(time // 1000, datetime.UTC).date()
    assert (row["_timestamp"], str(row["dt"])) == (time, str(day)), row
    assert [{"key": each["key"], "value": each["value"].decode()} for each in row["_headers"]] == record["headers"], row
    assert row["_tombstone"] == (value is None), row
    fits = value is None or value.startswith("{") and isinstance(json.loads(value)["id"], int)
    assert row["_raw"] == (None if fits else value.encode()), row
    assert fields == (json.loads(value) if fits and value else {}), (fields, value)
    unfit_count += not fits
assert unfit_count > 0
print(f"{judge} finds each of {len(rows)} records unchanged, {unfit_count} of them in _raw")
