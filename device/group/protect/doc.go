// Package protect decides which changes a user who is limited to a group of devices must not make
// (docs/operate/device-groups.md).
//
// A [Reader] is something stored that reads tags. A user who could change such a tag could hand a device
// to another group, clear another group's alarm, or receive another group's configuration. [Changed] and
// [Patched] find the tags of a [Change], which is then checked against each reader.
//
// [CheckModule] protects the system modules of gateways, through which a user could reach the gateway's
// children.
package protect
