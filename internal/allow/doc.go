// Package allow defines the values of the setting edge.allow, with which the operator of a gateway
// lets deployments use container options that reach into the host.
//
// The package imports nothing of gemello, so that the configuration can check the values.
package allow
