package listen

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/api"
)

// filesBeside is how many files a node has open beside the connections of its
// devices: those of the log and of the stores, and connections of others.
const filesBeside = 2000

// filesBeside has room for coveredPartitions. Each further partition needs files for two stores and
// their connections to the log, and after a failover one node may have all partitions.
const coveredPartitions, filesPerPartition = 64, 16

// reachedFor is how long after a connection was refused for want of a file the
// node counts as at its limit: room comes and goes with single connections.
const reachedFor = time.Minute

// fileLimit compares how many files the process may have open with what it is
// configured to hold. The soft limit needs no raising: Go's runtime has set it to
// the hard one when the process began.
type fileLimit struct {
	most        uint64                    // 0: unknown or without limit
	Connections int                       // limits.connections
	partitions  int                       // log.partitions
	reached     atomic.Pointer[time.Time] // when a connection was refused last
}

func (f *fileLimit) need() uint64 { return uint64(f.Connections) + f.beside() }

func (f *fileLimit) beside() uint64 {
	return uint64(filesBeside + filesPerPartition*max(0, f.partitions-coveredPartitions))
}

func (f *fileLimit) short() bool { return f.most > 0 && f.most < f.need() }

// note gives an error of a listener that comes from the limit its remedy, and
// remembers it for component.
func (f *fileLimit) note(err error, now time.Time) error {
	var n net.Error
	if !isFileLimit(err) || !errors.As(err, &n) {
		return err
	}
	f.reached.Store(&now)
	return &fileLimitError{n, f.remedy()}
}

// Component is what /healthz says of the limit.
func (f *fileLimit) Component(now time.Time) api.Component {
	c := api.Component{Name: "files", State: api.Available}
	if f.short() {
		c.Cause = fmt.Sprintf("the open file limit is %d, but limits.connections is %d, which requires %d", f.most, f.Connections, f.need())
		c.Next = f.remedy()
	}
	file, err := os.Open(os.DevNull)
	if err == nil {
		file.Close()
	}
	at := f.reached.Load()
	if isFileLimit(err) || at != nil && now.Sub(*at) < reachedFor {
		c.State, c.Cause = api.Degraded, fmt.Sprintf("too many open files; the limit of this process is %d", f.most)
		c.Impact, c.Next = "new connections are delayed or rejected", f.remedy()
	}
	return c
}

func (f *fileLimit) remedy() string {
	allow := fmt.Sprintf("raise the open file limit to %d: run ulimit -n %[1]d in the shell that starts the node", f.need())
	if runtime.GOOS == "linux" {
		allow += fmt.Sprintf(", set LimitNOFILE=%d in its systemd unit, or pass --ulimit nofile=%[1]d to its container", f.need())
	}
	if f.short() && f.most > f.beside()+filesBeside {
		allow += fmt.Sprintf("; or set limits.connections to %d", f.most-f.beside())
	}
	return allow
}

// fileLimitError is still the net.Error by which servers know that they may go on.
type fileLimitError struct {
	netError
	remedy string
}

type netError = net.Error

func (e *fileLimitError) Error() string { return e.netError.Error() + "; " + e.remedy }
func (e *fileLimitError) Unwrap() error { return e.netError }
