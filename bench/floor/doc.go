// Package floor is the baseline of `gemello bench hopping`. It reads a topic with a plain Kafka client,
// extracts the three fields that the benchmark's query needs, and writes as many rows as the query does,
// in transactions. It does not validate the JSON, and keeps no windows. It uses no code of gemello, so the
// baseline does not move when gemello changes.
package floor
