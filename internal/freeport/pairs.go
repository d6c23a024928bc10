package freeport

import (
	"fmt"
	"net"
	"strconv"
)

const (
	// first lies below the ports that the system gives to outgoing connections: one of these
	// could take the port of a node that is started again.
	first = 7946
	most  = 500 // pairs that are tried
)

// Pairs returns addresses of a host whose ports are free, and so are those after them, as a
// node of a cluster needs.
func Pairs(host string, n int) (addresses []string, err error) {
	for port := first; len(addresses) < n && port < first+2*most; port += 2 {
		if isFree(host, port) && isFree(host, port+1) {
			addresses = append(addresses, address(host, port))
		}
	}
	if len(addresses) < n {
		return nil, fmt.Errorf("only %d pairs of ports are free at %s, but %d are needed", len(addresses), host, n)
	}
	return addresses, nil
}

func address(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

func isFree(host string, port int) bool {
	l, err := net.Listen("tcp", address(host, port))
	if err != nil {
		return false
	}
	l.Close()
	return true
}
