// Package action is the kind of sink that turns rows into changes of devices: twin patches,
// cloud-to-device messages and direct method calls.
//
// A [Sink] parses each row, puts it into the queue of its device, and requests the queued actions
// from the [Hub].
//
// Guarantees:
//
//   - A patch or a message happens exactly once for each row, and a method at most once. The sink
//     requests an action until it knows the outcome, and the devices core drops the repeats.
//   - The rows of one partition reach a device in order.
//   - A device that is rate limited, slow or offline delays no other device.
//   - A row that causes no action becomes a dead letter. Only rows of a backfill or a repair and
//     tombstones are counted as skipped instead.
//   - The rows that wait are limited in number and in bytes.
package action
