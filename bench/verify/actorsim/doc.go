// Package actorsim is the fault test of the actors that users write, which `gemello verify --actors` runs.
//
// [Run] starts a log and a hub of one or more nodes as real processes. Two pipelines, one with TIMESTAMP BY
// and one without, each have an actor for every device, which feeds an actor for every site. Each actor
// counts its rows, sets a timer for every row, and has a periodic timer, the beat. Every call emits a row.
//
// Each round kills, freezes or stops a node, often wipes its local state, and sometimes edits the code or
// the query first. Meanwhile, input is deleted a few seconds after the hub has finished with it. After the
// rounds, all nodes lose their local state, and then the hub is restored from 8 partitions to 3.
//
// Before and after the restore, the test checks that:
//
//   - a device's actor has had each message in the log once, and a site's actor each row of its devices;
//   - the counts in the emitted rows have no gap and no repeat, and the state has the last count;
//   - each timer has fired once, at its time.
//
// The checks read only the device log and the result topics. The package never uses an existing hub.
package actorsim
