// Package groups finds the devices of the groups that limit users (docs/operate/device-groups.md).
//
// A [Finder] implements group.Finder. It runs one live query for each distinct group that is in use
// on this node, and keeps the query for a while after its last user. [Tags] knows which tags the
// groups depend on, and warns about whatever lets a device set such a tag.
//
// Guarantees:
//
//   - A set of members is empty, and reports an error, unless it was proven to be up to date within
//     the last 5 seconds.
//   - The number of groups and of their members is limited by two pools.
package groups
