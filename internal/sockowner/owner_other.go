//go:build !linux

package sockowner

import "net"

// Supported is false on the systems where [Peer] always fails.
const Supported = false

// Peer returns [ErrUnsupported].
func Peer(net.Conn) (uid int, err error) { return 0, ErrUnsupported }
