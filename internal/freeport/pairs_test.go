package freeport

import (
	"net"
	"slices"
	"strconv"
	"testing"
)

func TestPairsOfPortsAreFree(t *testing.T) {
	pairs, err := Pairs("127.0.0.1", 3)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", pairs[1])
	if err != nil {
		t.Skip("another process has taken it meanwhile")
	}
	defer l.Close()
	others, err := Pairs("127.0.0.1", 3)
	if err != nil || slices.Contains(others, pairs[1]) {
		t.Errorf("%v are free while %s is not, %v", others, pairs[1], err)
	}
	for _, address := range others {
		if _, port, err := net.SplitHostPort(address); err != nil {
			t.Error(err)
		} else if n, _ := strconv.Atoi(port); n%2 != 0 {
			t.Errorf("%s may share a port with the one before", address)
		}
	}
}

func TestMorePairsThanPorts(t *testing.T) {
	if got, err := Pairs("127.0.0.1", most+1); err == nil {
		t.Errorf("%d pairs of %d", len(got), most)
	}
}

// A port that the system hands out could go to a connection or listener before the node binds it.
func TestLoopbackAvoidsEphemeralPorts(t *testing.T) {
	for range 50 {
		address, err := Loopback()
		if err != nil {
			t.Fatal(err)
		}
		_, port, _ := net.SplitHostPort(address)
		if n, _ := strconv.Atoi(port); n+1 >= 32768 {
			t.Fatalf("%s is an ephemeral port", address)
		}
	}
}
