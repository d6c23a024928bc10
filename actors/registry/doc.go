// Package registry sends requests to the devices cores. All other packages read and change
// devices through this package.
//
// A change takes three steps:
//
//  1. [Registry.Submit] appends a control record to the device log, with the device ID as its
//     key.
//  2. The partition's core applies the record in log order and produces a reply.
//  3. The reply is delivered to the waiting caller, in the process that appended the record.
//
// A read ([Registry.Read]) goes directly to the core and runs between two records. The result
// includes the log position that it reflects.
//
// Guarantees:
//
//   - After a caller receives the reply to a change, every read sees that change.
//   - Every request has a timeout. If a change times out, the error states that the change may
//     still be applied.
//
// The package holds no device state. It calls back into other packages only through [Router],
// [Watcher] and a notification function.
package registry
