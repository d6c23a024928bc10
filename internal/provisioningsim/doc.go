// Package provisioningsim has the fault tests of the provisioning service.
//
// [RunFleet] is `gemello verify --provisioning`. It starts a cluster of real processes, and lets a
// fleet register in an enrollment group, each device at a random node. In each round, a node is
// killed while devices are registering. At the end, every registration must be assigned, and every
// device must exist once, with its derived key and its initial twin. A run without kills measures
// the rate and the duration of registrations.
//
// The package never uses an existing hub.
package provisioningsim
