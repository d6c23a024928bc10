// Package lead chooses one node of a hub, the leader, for each [Job] that must run only once.
//
// The owner of partition 0 is the chair. The nodes agree on the chair through the log, and only the chair
// decides. If each node computed the leaders from its own list of members, two lists would give two leaders.
//
//  1. Twice a second, each node tells the chair which jobs it can run and which jobs it holds.
//  2. The chair plans each job for the fit node that has the fewest other jobs. So three equal nodes
//     lead one of three jobs each, whatever their names and the number of partitions.
//  3. The chair grants the planned node a lease once no other node holds the job. A node holds a job until
//     it reports that the job has stopped, or has been silent for as long as a lease lasts.
//  4. A node counts its lease from before its request, so the lease ends there before it ends at the chair.
//     A node that wakes from a stall therefore knows that it does not lead.
//  5. A new chair grants nothing until all nodes have reported, or the leases of its predecessor have ended.
//
// A node can stall between [Role.Leads] and a write, so a job must also fence its predecessor in the log.
package lead
