// Package castore keeps the CAs for devices in the hub's settings, with their keys sealed. So every
// node has them, and a backup contains them.
//
// One CA issues certificates. A rotation retires that CA, and the [Store] keeps a retired CA until
// its last certificate has expired, because other systems need its certificate and its CRL. The
// hub itself knows a device's certificates by their thumbprints, and never consults a CA for them.
package castore
