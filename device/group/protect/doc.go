// Package protect decides which changes a user who is limited to a group of devices must not make
// (docs/operate/device-groups.md).
//
// [Tags] are the tags that decide who can see a device. A user who could change such a tag could hand a
// device to another group, or hide it from one. [CheckModule] protects the system modules of gateways,
// through which a user could reach the gateway's children.
//
// The checks apply a change to a copy of a twin, so they understand a patch exactly as the hub does.
package protect
