# Reads one JSON request per line, runs its SQL in DuckDB, and prints the time and the rows as one line.
import json
import sys
import time

import duckdb

NODE_TIME = "%Y-%m-%dT%H:%M:%S.%f0Z"  # as a node writes times, so that the rows can be compared

db = duckdb.connect()
db.execute("SET enable_progress_bar = false")
db.execute("SET parquet_metadata_cache = true")  # the node caches footers too
for line in sys.stdin:
    request = json.loads(line)
    wall, cpu = time.perf_counter(), time.process_time()
    result = db.execute(request["sql"], request["parameters"])
    rows = result.fetchall()
    wall, cpu = time.perf_counter() - wall, time.process_time() - cpu
    names = [column[0] for column in result.description]
    shown = [dict(zip(names, row)) for row in rows] if request["rows"] else None
    answer = {"wall": wall, "cpu": cpu, "count": len(rows), "rows": shown}
    print(json.dumps(answer, default=lambda t: t.strftime(NODE_TIME)), flush=True)
