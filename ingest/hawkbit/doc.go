// Package hawkbit serves the device API of Eclipse hawkBit (Direct Device Integration, DDI), which
// SWUpdate, RAUC's updater and Zephyr use to fetch firmware updates.
//
// The package stores nothing. Every request reads the device's current offer from the [Hub], and
// feedback goes to the device's partition, so any node can answer any request. A
// [Server] keeps only the counters of its limits.
//
// The clients treat most errors as final. They send an outcome only once, and they report a refused
// download as a failed update, which can halt a campaign. The server therefore avoids refusing a
// well-behaved device:
//
//   - A request that exceeds a rate limit is delayed before it is refused.
//   - Downloads and feedback wait while the device's partition is unavailable.
//   - While most download slots are taken, a poll does not show an offer that has not begun.
//
// docs/reference/hawkbit.md describes the requests, and clients_test.go pins what each client needs.
package hawkbit
