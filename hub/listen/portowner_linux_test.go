package listen

import (
	"net"
	"os"
	"testing"
)

func TestThePortOwnerListensOnTheSameAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for host, want := range map[string]bool{"127.0.0.2": true, "0.0.0.0": true, "": true, "127.0.0.3": false} {
		if pid, _ := findPortOwner(host, l.Addr().(*net.TCPAddr).Port); (pid == os.Getpid()) != want {
			t.Errorf("host %q: process %d; this process is %d", host, pid, os.Getpid())
		}
	}
}
