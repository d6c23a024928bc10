// Package fleet changes many devices at once. A [JobRunner] runs jobs, which apply a change one
// time. A [Configurator] applies each configuration for as long as it targets a device.
// [Campaigns] offers a firmware image in stages, and waits for the answers of the devices.
//
// Each process applies configurations to the partitions that it owns, and runs the jobs and
// campaigns whose own records are in those partitions. Both can change devices in any partition.
//
// The devices cores store each job and campaign with its per-device results, based on records in
// the device log. The runners keep no durable state, so after a crash another process continues
// from the state in the cores.
//
// Guarantees:
//
//   - A job updates each twin exactly once, because the core ignores duplicate job steps.
//   - A job calls a direct method at most once per device. If a crash or a partition move
//     leaves the outcome of a call unknown, the job reports this and does not retry the call.
//   - A campaign makes no offer twice, and none beyond its current stage. After Pause or Cancel has
//     returned, the campaign makes no further offer.
//   - A job or campaign with a device group begins no step on a device that is outside the group at that
//     moment. A campaign also withdraws an offer that such a device has not begun.
package fleet
