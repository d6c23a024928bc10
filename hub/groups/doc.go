// Package groups finds the devices of the groups that limit users (docs/operate/device-groups.md).
//
// A [Finder] implements group.Finder. It runs one live query for each distinct group that is in use
// on this node, and keeps the query for a while after its last user. [Tags] decides which tags a
// limited operator can change, and warns about whatever lets a device set a tag that a group depends on.
//
// Guarantees:
//
//   - A set of members is empty, and reports an error, unless it was proven to be up to date within
//     the last 5 seconds.
//   - The number of groups and of their members is limited by two pools.
package groups
