// Package cutnet simulates network failures for one process, so that fault tests need neither
// root access nor a firewall.
//
// A file lists the traffic to block, and the process watches the file while it runs. Each line
// has a direction and a peer:
//
//	to 127.0.0.2:7946     block traffic from this process to that address
//	from 127.0.0.2:7946   block traffic from that address to this process
//	to 127.0.0.3          block traffic to all ports of that IP address
//	to log                block traffic to everything that the dialer named "log" connects to
//
// An empty or missing file blocks nothing. A block behaves like a network that drops packets:
// neither side gets an error, connections stall and later resume, and no bytes are lost or
// duplicated.
//
// The rules apply only to the connections that this process opens and the datagrams that it
// sends. To block traffic that another process initiates, use that process's own file.
package cutnet
