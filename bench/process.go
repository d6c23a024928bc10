package bench

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/hub/child"
)

// process is a server that a workload started and measures from outside.
type process struct{ *child.Process }

const (
	startTimeout = 30 * time.Second
	stopTimeout  = 20 * time.Second
)

// stop lets the process shut down, so that it writes its profile.
func (p *process) stop() {
	_ = p.Stop(stopTimeout) // the measurement is over
}

// CPU returns the user and system time that the process has used, 0 where the
// system does not tell.
func (p *process) CPU() time.Duration {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.PID()))
	if err != nil {
		return 0
	}
	_, rest, _ := strings.Cut(string(text), ") ")
	f := strings.Fields(rest)
	if len(f) < 13 {
		return 0
	}
	const tick = 10 * time.Millisecond // USER_HZ is 100 on Linux
	user, _ := strconv.ParseInt(f[11], 10, 64)
	system, _ := strconv.ParseInt(f[12], 10, 64)
	return time.Duration(user+system) * tick
}

// resident returns the resident size in bytes, 0 where the system does not
// tell.
func (p *process) resident() int64 {
	return statusField(fmt.Sprintf("/proc/%d/status", p.PID()), "VmRSS:")
}

// PeakMemory returns the largest resident size so far in bytes, 0 where the system
// does not tell.
func (p *process) PeakMemory() int64 {
	return statusField(fmt.Sprintf("/proc/%d/status", p.PID()), "VmHWM:")
}

// BytesWritten returns the bytes that the process has given to disks, 0 where the
// system does not tell.
func (p *process) BytesWritten() int64 {
	return procNumber(fmt.Sprintf("/proc/%d/io", p.PID()), "write_bytes:")
}

// wakeUps returns how often the threads of the process have gone to sleep, 0 where the system does
// not tell. Threads that have exited are not included.
func (p *process) wakeUps() (n int64) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", p.PID())) // the pattern is valid
	for _, file := range threads {
		n += procNumber(file, "voluntary_ctxt_switches:")
	}
	return n
}

// startMosquitto starts a broker that keeps nothing, like test/mosquitto.sh, on a free port of
// host. settings are further lines of the listener's configuration.
func startMosquitto(ctx context.Context, dir, host, settings string) (p *process, addr string, err error) {
	path, err := exec.LookPath("mosquitto")
	for _, d := range []string{"/usr/sbin", "/usr/local/sbin"} {
		if err != nil {
			path, err = exec.LookPath(filepath.Join(d, "mosquitto"))
		}
	}
	if err != nil {
		return nil, "", fmt.Errorf("mosquitto is not installed; install it, or run with --peer=false: %w", err)
	}
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return nil, "", err
	}
	addr = l.Addr().String()
	_, port, _ := net.SplitHostPort(addr)
	l.Close()
	conf := fmt.Sprintf("user %s\npersistence false\nlog_dest none\nmax_queued_messages 0\nmax_inflight_messages 0\nset_tcp_nodelay true\nlistener %s %s\nallow_anonymous true\n",
		userName(), port, host)
	file := filepath.Join(dir, "mosquitto.conf")
	if err := os.WriteFile(file, []byte(conf+settings), 0o600); err != nil {
		return nil, "", err
	}
	started, err := child.Start(child.Options{}, path, "-c", file)
	if err != nil {
		return nil, "", err
	}
	p = &process{started}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	err = p.Await(ctx, func() bool {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			return false
		}
		c.Close()
		return true
	})
	if err != nil {
		p.stop()
		return nil, "", err
	}
	return p, addr, nil
}

// userName keeps mosquitto from becoming another user when root starts it.
func userName() string {
	if u := os.Getenv("USER"); u != "" {
		return u
	}
	return "root"
}
