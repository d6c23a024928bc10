// Package floor is the baseline of `gemello bench hopping`: it reads a topic with a plain Kafka
// client and extracts the three fields that the benchmark's query needs. It does not validate the
// JSON, keeps no state and writes nothing. It uses no code of gemello, so the baseline does not move
// when gemello changes.
package floor
