// Package encodetest reads Parquet files back for tests and checks.
package encodetest
