package child

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/wholefile"
)

// TrustUnknownOwners is an entry for the environment of the nodes and logs that tests and benchmarks start
// and throw away. On macOS and Windows, it lets their Kafka clients connect without signing in, as they
// can on Linux.
const (
	TrustUnknownOwners = TrustVariable + "=1"
	TrustVariable      = "GEMELLO_TEST_TRUST_UNKNOWN_OWNERS"
)

// WriteHubKey writes a new key for the nodes of one hub, which get the file as --secrets.key_file.
func WriteHubKey(file string) error {
	key := make([]byte, config.HubKeyBytes)
	rand.Read(key)
	return wholefile.Write(file, key, 0o600)
}

// AwaitNode waits until a `gemello serve` process is ready, and returns the run.json that it
// wrote to its data directory. A run.json that a killed node left behind is ignored.
func (p *Process) AwaitNode(ctx context.Context, data string) (*datadir.RunInfo, error) {
	var info *datadir.RunInfo
	err := p.Await(ctx, func() bool {
		var err error
		info, err = datadir.ReadRunInfo(data)
		return err == nil && info.PID == p.PID()
	})
	if err != nil {
		return nil, err
	}
	return info, nil
}

// StartLog runs `gemello log` with the given flags, and returns its address once it listens.
func StartLog(ctx context.Context, o Options, binary string, flags ...string) (*Process, string, error) {
	stdout, w, err := os.Pipe()
	if err != nil {
		return nil, "", err
	}
	o.Name, o.stdout = "gemello log", w
	p, err := Start(o, binary, append([]string{"log"}, flags...)...)
	w.Close()
	if err != nil {
		stdout.Close()
		return nil, "", err
	}
	firstLine := make(chan string, 1)
	go func() {
		defer stdout.Close()
		line, _ := bufio.NewReader(stdout).ReadString('\n') // empty if the process failed
		firstLine <- line
		_, _ = io.Copy(io.Discard, stdout) // until the process exits
	}()
	select {
	case line := <-firstLine:
		if addr, ok := strings.CutPrefix(strings.TrimSpace(line), "listening on "); ok {
			return p, addr, nil
		}
		p.Kill()
		if line != "" {
			return nil, "", fmt.Errorf("the child process 'gemello log' printed %q instead of its address", line)
		}
		return nil, "", p.Failure()
	case <-ctx.Done():
		p.Kill()
		return nil, "", ctx.Err()
	}
}
