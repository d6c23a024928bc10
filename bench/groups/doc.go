// Package groups is the workload of `gemello bench groups`. It measures what a device group costs: a
// user who is limited to one site and an admin ask one node for the same devices.
//
// The devices of a site are spread evenly over the IDs, so every history file and row group has some of
// them. The admin selects them with a condition, which the limited user leaves out:
//
//	request         limited user                 admin
//	list            GET devices                  GET devices, for as many devices
//	query           SELECT * FROM devices        the same, with the group's condition in WHERE
//	sql             an aggregate of the history  the same, with WHERE deviceId IN (...)
//	device-history  the messages of one device   the same
//
// A long IN list slows the admin's SQL down. With a single site the admin needs no list, and both users
// list the same devices, so that run shows the cost of the group alone.
//
// The two users take turns, and each round begins with the other user. Every answer is checked, and
// every round is reported. The first request of the limited user also finds the group's devices, so it
// is reported separately.
package groups
