package profiles

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// MaxDuration is the longest time for which a CPU profile or a trace is recorded.
	MaxDuration = time.Hour
	// writeTimeout keeps a client that does not read from occupying the profiler forever.
	writeTimeout = 30 * time.Second

	binaryType = "application/octet-stream"
	textType   = "text/plain; charset=utf-8"
)

const index = `profile       CPU time; ?seconds=30 sets the duration
trace         execution trace; ?seconds=1 sets the duration
heap          memory in use; ?gc=1 collects garbage first
allocs        all allocations since the start
goroutine     stacks of all goroutines; ?debug=2 returns them as text
threadcreate  stacks that created threads
`

// Matches reports whether the path of a request is /debug/pprof or below it.
func Matches(c *rest.Call) bool { return c.Word(0, "debug") && c.Word(1, "pprof") }

// Serve answers a request that Matches. A recording ends early when ctx ends, so ctx must not have
// the timeout of ordinary requests.
func Serve(ctx context.Context, c *rest.Call) error {
	switch {
	case c.R.Method != http.MethodGet:
		return fmt.Errorf("%w: %.16q", rest.ErrMethod, c.R.Method)
	case len(c.Path) == 2:
		_, err := io.WriteString(response{c, textType}, index)
		return err
	case len(c.Path) > 3:
		return rest.ErrRoute
	}
	switch name := c.Path[2]; name {
	case "profile":
		return record(ctx, c, 30*time.Second, pprof.StartCPUProfile, pprof.StopCPUProfile)
	case "trace":
		return record(ctx, c, time.Second, trace.Start, trace.Stop)
	case "heap", "allocs", "goroutine", "threadcreate":
		return snapshot(c, pprof.Lookup(name))
	default:
		return fmt.Errorf("%w: there is no profile %.40q; GET /debug/pprof/ lists the profiles", rest.ErrRoute, name)
	}
}

// record runs a recorder of the runtime for the requested number of seconds, or for duration.
func record(ctx context.Context, c *rest.Call, duration time.Duration, start func(io.Writer) error, stop func()) error {
	if text := c.R.URL.Query().Get("seconds"); text != "" {
		seconds, err := strconv.ParseFloat(text, 64)
		if err != nil || !(seconds > 0 && seconds <= MaxDuration.Seconds()) {
			return fmt.Errorf("%w: the parameter 'seconds' must be a number above 0 and at most %.0f, not %.20q", device.ErrArgument, MaxDuration.Seconds(), text)
		}
		duration = time.Duration(seconds * float64(time.Second))
	}
	if err := start(response{c, binaryType}); err != nil {
		return fmt.Errorf("%w: the node is already recording a profile or trace (%w); try again when that recording has ended", rest.ErrConflict, err)
	}
	defer stop() // returns after the last write
	pause.For(ctx, duration)
	return nil
}

// snapshot writes a profile that the runtime keeps at all times.
func snapshot(c *rest.Call, p *pprof.Profile) error {
	query := c.R.URL.Query()
	if query.Has("seconds") {
		return fmt.Errorf("%w: the %s profile does not take the parameter 'seconds'; save two profiles and compare them with go tool pprof -base", device.ErrArgument, p.Name())
	}
	w, debug := response{c, binaryType}, 0
	switch text := query.Get("debug"); text {
	case "", "0":
	case "1", "2":
		w.contentType, debug = textType, int(text[0]-'0')
	default:
		return fmt.Errorf("%w: the parameter 'debug' must be 0, 1 or 2, not %.20q", device.ErrArgument, text)
	}
	switch text := query.Get("gc"); text {
	case "", "0":
	case "1":
		runtime.GC() // a heap profile is as of the last collection, which may be two minutes old
	default:
		return fmt.Errorf("%w: the parameter 'gc' must be 0 or 1, not %.20q", device.ErrArgument, text)
	}
	return p.WriteTo(w, debug)
}

// response sends its header with the first write, so that an earlier error keeps its own status.
type response struct {
	c           *rest.Call
	contentType string
}

func (r response) Write(p []byte) (int, error) {
	if r.c.Status == 0 {
		r.c.Status = http.StatusOK
		r.c.W.Header().Set("Content-Type", r.contentType)
	}
	err := http.NewResponseController(r.c.W).SetWriteDeadline(time.Now().Add(writeTimeout))
	if err != nil && !errors.Is(err, http.ErrNotSupported) {
		return 0, err
	}
	return r.c.W.Write(p)
}
