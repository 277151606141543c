"""Judges the replays of pipelines.ts, which arrive as lines of JSON."""

import json
import sys
import tempfile

import duckdb


def difference(replay: dict) -> str | None:
    with duckdb.connect() as database:
        for topic, records in replay["history"].items():
            with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
                json.dump(records, file)
                file.flush()
                database.execute(f"CREATE TABLE {topic} AS FROM read_json(?)", [file.name])
        wanted = sorted(",".join(map(str, row)) for row in database.execute(replay["chain"]["asOf"]).fetchall())
    rows = replay["rows"]
    if wanted and rows == wanted:
        return None
    return "\n".join([
        f"kq has {len(rows)} rows, and DuckDB {len(wanted)}",
        f"only kq: {sorted(set(rows) - set(wanted))[:3]}",
        f"only DuckDB: {sorted(set(wanted) - set(rows))[:3]}",
        *replay["chain"]["statements"],
    ])


passed = failed = 0
for replay in map(json.loads, sys.stdin):
    if problem := replay.get("error") or difference(replay):
        failed += 1
        print(f"FAILED seed {replay['seed']}: {problem}", flush=True)
    else:
        passed += 1
print(f"{passed} passed, {failed} failed, 0 skipped")
sys.exit(failed > 0)
