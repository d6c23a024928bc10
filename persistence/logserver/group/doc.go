// Package group coordinates Kafka consumer groups. It tracks the members and the generation of
// each group, and the partitions that are assigned to each member.
//
// Main types and concepts:
//
//   - A [Coordinator] manages all groups of a server.
//   - In a classic group, the members agree on an assignment through JoinGroup and SyncGroup,
//     and the group leader computes the assignment. The package supports KIP-62, static members
//     (KIP-345), required member IDs (KIP-394) and skipped assignments (KIP-814).
//   - In a consumer group (KIP-848), the coordinator computes the assignment, and members
//     converge on it through ConsumerGroupHeartbeat.
//   - A ticket identifies a request that is waiting for its response. Every request gets
//     exactly one [Reply].
//   - The deadline is the next time at which the caller must pass the current time to the
//     coordinator.
//
// The coordinator is a deterministic state machine. Its inputs are requests and the time, and
// its outputs are replies. It uses Kafka's request and response types, with the error codes of
// Apache Kafka 4. The same calls with the same times and IDs produce the same replies.
//
// Group membership survives a restart. The caller stores the result of [Coordinator.Unsaved]
// before members learn their assignments, and the next coordinator restores it. A member that
// was not stored receives UNKNOWN_MEMBER_ID, which makes the client rejoin. Member IDs are
// never reused, so a former member cannot commit offsets.
//
// The package never reads a clock, starts a goroutine, takes a lock or stores offsets. The
// caller does those things, and the coordinator only decides which members may commit offsets.
package group
