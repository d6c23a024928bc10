// Package ingroup shows devices, twins and device queries as a user sees them who is limited to a group
// (docs/operate/device-groups.md).
//
// A [View] restricts a query to the group, and removes what a visible device says about other devices:
// the scopes of its parents, and the clients that a gateway reports. [Follow] does the same for a live
// query.
//
// The partitions evaluate the group's condition together with the user's own condition. So aggregates,
// TOP and continuations cover only the group, and the group's condition can use an index.
package ingroup
