// Package replay recognizes the retained messages that a bridge repeats after it connects.
//
// Nothing in a packet tells a repeat from a new retained message, and nothing marks the last repeat.
// After CONNACK, Mosquitto sends the following, as fast as it gets acknowledgements:
//
//  1. The messages that were in flight when the previous connection ended, with the DUP flag.
//  2. The messages that it has queued since. Some builds, such as Debian's, add a copy of each retained
//     message to that queue at every attempt to connect.
//  3. Each retained message, once for every topic line that matches.
//
// So a topic can be repeated any number of times, between new messages. What the repeats have in common
// is that the bridge has them ready when it connects. A [Filter] therefore looks for repeats until the
// bridge has kept the hub waiting. In doubt, a message is new.
package replay
