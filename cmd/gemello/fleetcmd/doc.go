// Package fleetcmd has the commands that roll out settings and software to devices and gateways:
// configuration, update, campaign and edge.
package fleetcmd
