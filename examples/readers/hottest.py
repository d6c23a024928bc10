"""Prints the highest temperature in the history's files, using DuckDB, pandas and Polars.

Files of older releases lack the column "fields", so their values come from the body.
"""

import glob
import json

import duckdb
import pandas
import polars
import pyarrow.parquet

files = glob.glob("data/history/devices/date=*/*.parquet")

print("DuckDB:", duckdb.execute("""
  SELECT max(CASE WHEN fields IS NOT NULL THEN fields.temperature
                  ELSE try(json_extract(decode(body), '$.temperature')::DOUBLE) END)
  FROM read_parquet(?, union_by_name = true)""", [files]).fetchone()[0])


def from_body(body):
    try:
        return float(json.loads(body)["temperature"])
    except (ValueError, KeyError, TypeError):
        return None


def read(file):
    table = pyarrow.parquet.read_table(file)
    rows = table.flatten().to_pandas()  # makes columns such as fields.temperature
    if "fields" not in table.column_names:
        rows["fields.temperature"] = rows["body"].map(from_body).astype(float)
    return rows


print("pandas:", pandas.concat(map(read, files))["fields.temperature"].max())

rows = polars.concat(map(polars.scan_parquet, files), how="diagonal_relaxed")
fields = polars.col("fields")
parsed = polars.when(fields.is_null()).then("body").map_elements(from_body, polars.Float64)
temperature = fields.struct.field("temperature").fill_null(parsed)
print("Polars:", rows.select(temperature.max()).collect().item())
