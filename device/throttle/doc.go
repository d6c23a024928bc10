// Package throttle enforces rate limits on clients (azure-iot-wire 11). It never reads a clock,
// so callers pass in the time.
//
// A bucket occupies one machine word and is safe for concurrent use. The table of per-device
// buckets is bounded. It evicts only buckets that hold no recent usage, so an eviction never
// lets a device exceed its rate.
package throttle
