package verify

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/internal/nodelist"
)

// ProcessOptions returns the options of a child process, whose output is appended to NAME.log.
func ProcessOptions(o *Options, name string) child.Options {
	// The settings of the user who runs the verification must not reach the nodes.
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GEMELLO_") })
	return child.Options{Name: "node " + name, Log: filepath.Join(o.Dir, name+".log"), Env: append(env, nodelist.Off, child.TrustUnknownOwners)}
}

// Loopback returns an address of this run's own, so that the ports of two runs never
// meet; systems other than Linux have only one.
func Loopback(n int) string {
	if runtime.GOOS != "linux" {
		return "127.0.0.1"
	}
	return loopbackOf(os.Getpid(), n)
}

// loopbackOf returns address 0, 1, 2 or 3 of a process.
func loopbackOf(pid, n int) string {
	return fmt.Sprintf("127.%d.%d.%d", 64+pid>>13&63, pid>>5&255, 1+(pid&31)*4+n)
}

// freePort returns an address whose port is free now; nobody but this run uses
// such addresses.
func freePort(host string) (string, error) {
	l, err := net.Listen("tcp", host+":0")
	if err != nil {
		return "", err
	}
	defer l.Close()
	return l.Addr().String(), nil
}

// StartLog runs gemello log on a directory and returns its address.
func StartLog(ctx context.Context, o *Options, dir string) (*child.Process, string, error) {
	flags := []string{"--data", dir, "--listen", Loopback(0) + ":0", "--log-level", "info"}
	if o.Compact {
		flags = append(flags, "--housekeeping", "1s")
	}
	return child.StartLog(ctx, ProcessOptions(o, "log"), o.Binary, flags...)
}
