// Package sockowner finds the operating system user at the other end of a TCP connection within one machine.
//
// Only Linux is supported. macOS and Windows can only list all of their connections, so a lookup would
// take longer with every connected device.
//
// Guarantees:
//
//   - Only an established connection has an owner.
//   - The time of a lookup does not depend on the number of connections.
//   - A client on another machine or in another network namespace has no owner.
package sockowner
