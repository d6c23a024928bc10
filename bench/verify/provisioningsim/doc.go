// Package provisioningsim has the fault tests of the provisioning service.
//
// [RunFleet] is `gemello verify --provisioning`. It starts a cluster of real processes, and lets a
// fleet register in an enrollment group, each device at a random node. In each round, a node is
// killed while devices are registering. At the end, every registration must be assigned, and every
// device must exist once, with its derived key and its initial twin. A run without kills measures
// the rate and the duration of registrations.
//
// [RunLinked] is `gemello verify --linked-hubs`. It links three hubs, and checks that a fleet is spread
// over them by weight. It then moves devices between the hubs. Proxies in front of the linked hubs hold
// each move at each of its steps, and the provisioning node is killed there. After every kill, at most
// one hub may accept the device. At the end, the device must be on its new hub alone, and unchanged.
//
// The package never uses an existing hub.
package provisioningsim
