// Package ipfilter uses an ordered list of rules to decide which IP addresses may connect to
// the hub. The first rule whose network contains the address applies. An address that matches
// no rule is accepted.
//
// The filter checks only the address of the connection, and ignores addresses in request
// headers.
package ipfilter
