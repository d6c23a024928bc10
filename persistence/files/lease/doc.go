// Package lease implements the rules of Azure Storage leases. A lease gives one client the
// exclusive right to change a blob or to delete a container.
//
// A [Lease] is a value. Its [State] follows from its fields and the current time, so a lease
// expires without a timer, and every process that reads the value sees the same state. All
// functions are pure. Package store persists leases and serializes their changes, and package
// rest translates the errors into Azure's error codes.
package lease
