// Package devicecmd has the commands that manage devices and talk to them: device, twin, query, index,
// method, command, job, file, connection-string, token and refusals.
package devicecmd
