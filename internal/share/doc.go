// Package share divides a limited resource among the callers that compete for it, so that no
// user, device or network address can use it up.
//
// Main types:
//
//   - A [Pool] has a fixed number of places, which are either items or bytes. It grants them as a
//     [Lease], or returns a [Refusal] that names the limit.
//   - A [Holder] is the caller that a lease is charged to: an admin, another user, a device or,
//     for a request without credentials, an address.
//   - [NewContext] passes the holder of a request to the code that serves it.
//   - A [Client] that stalls loses its places when another holder needs them.
//   - A [Registry] lists the pools of a node for the admin API and the metrics.
//
// Every pool of a node has a row in docs/reference/limits.md.
package share
