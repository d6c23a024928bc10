// Package builtin is the module client for modules that run inside the gateway's process:
// $edgeAgent, $edgeHub and pipeline modules.
//
// A [Client] has a session like any other module, without a socket or a token. It reads the twin
// that the gateway has stored, so it works with and without a connection to the hub. Reported
// properties are durable when [Client.PatchReported] returns, and reach the hub when the gateway is
// online.
package builtin
