// Package device defines the value types of the device hub: device IDs, identities and their
// lifecycle (create, update, delete), the certificates that the hub has issued to them, the device
// twin and its merge rules, and the names of the records in the device log.
//
// All functions are pure. Callers pass in times, log positions and encrypted keys, so two nodes
// that apply the same log produce the same bytes. The package never reads a clock, starts a
// goroutine or uses randomness. It never sees a plaintext key, because an Identity holds its
// keys only in encrypted (sealed) form.
//
// A Twin is an immutable tree. Applying a patch replaces the nodes on the changed path, and
// leaves earlier copies of the Twin unchanged. A copy made by assignment is therefore a
// snapshot that another goroutine may read.
package device
