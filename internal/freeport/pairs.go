package freeport

import (
	"fmt"
	"math/rand/v2"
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

// Loopback returns one such address of 127.0.0.1, which many processes share. It tries random
// ports, so that processes which start nodes at the same time do not choose the same ports.
func Loopback() (string, error) {
	const host, lowest, pairs = "127.0.0.1", 20000, 6000 // below the ports of outgoing connections
	for range most {
		if port := lowest + 2*rand.IntN(pairs); isFree(host, port) && isFree(host, port+1) {
			return address(host, port), nil
		}
	}
	return "", fmt.Errorf("cannot find two consecutive free ports at %s between %d and %d", host, lowest, lowest+2*pairs)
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
