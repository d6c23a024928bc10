// Package accesscmd has the commands that control who may use a hub: user, login, logout, console,
// policy, ipfilter, audit and trust.
package accesscmd
