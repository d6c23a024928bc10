// Package handover lets a changed query take over from the old one. Package change makes step 1, and
// a [Steerer] on each node makes steps 2 and 4.
//
// # Steps
//
//  1. Hold. The apply stores the new definition, and keeps the old one in the pipeline's course. Each
//     core stops the old run in a lane, and commits a time that none of its rows is later than.
//  2. Decide. A node that has seen all of these checkpoints stores the switch time in the course,
//     with the offsets from which the later rows can be computed: see decide.go, switch_time.go and
//     place.go. If those records have expired, see expired_input.go.
//  3. Switch. The old run goes on, and writes the rows up to the switch time. The new run catches up in
//     a lane, and writes the later rows. The runs have different IDs, so they are apart on the shuffle
//     topic too. Only the cores that write rows look at the switch time.
//  4. Retire. When the old run has passed the switch time everywhere, a node removes it from the course:
//     see settle.go and retire.go.
//
// # Example
//
// Windows of 10 s. The old run is held with the watermarks 12:00:31 on partition 0 and 12:00:28 on
// partition 1. Partition 0 has written the window that ends at 12:00:30, so that is the switch time.
// The old run still writes that window on partition 1. The new run reads both partitions from 12:00:30
// on, and its first rows are those of 12:00:40.
//
// # Invariants
//
//   - No core has written a row of the old run beyond the switch time, because all stood still.
//   - Every step is one transaction on the settings, and follows from the settings and committed
//     checkpoints alone. So any node can make it, also after a crash, and the first one wins.
//
// Why not pick a time a little ahead and let the old run go on: a core that learns of the edit late,
// or one record from a clock that is ahead, would already have closed later windows.
package handover
