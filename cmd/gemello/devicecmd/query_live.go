package devicecmd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/printable"
)

const (
	// liveSilence is how long a stream may say nothing, not even that it is alive,
	// before it is begun anew.
	liveSilence = 60 * time.Second
	// livePatience is how long a node may be away.
	livePatience = 2 * time.Minute
	liveFirstTry = 100 * time.Millisecond
	liveLastTry  = 5 * time.Second
	// maxLiveLine bounds an event: a row is at most a twin.
	maxLiveLine = 4 << 20
)

// liveFollower follows a query over ends of the stream and of the node.
type liveFollower struct {
	flags   *cli.AdminFlags
	text    string
	present bool   // the rows have the state of their latest values
	id      string // position to resume from
	print   func(line []byte) error
}

// liveEnd is the end of a stream that says why.
type liveEnd struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

func (e *liveEnd) Error() string { return e.Message }

// final reports whether following again would end alike.
func (e *liveEnd) final() bool {
	return e.Reason != "slow" && e.Reason != "stopping" && e.Reason != "missed"
}

// followLive prints events until the command is interrupted, which is its regular
// end.
func followLive(f *cli.AdminFlags, cmd *cobra.Command, text string, present bool) error {
	f.App.Progress.End() // who follows waits on purpose
	// Asking for the states, as a single query does, would add an event for each message that repeats a value.
	if q, err := query.Parse(text); err == nil && q.ReadsLatest() && !present {
		fmt.Fprintln(f.App.Stderr, "note: a latest value stays the same when it becomes unfit or stale; to see its state and age, add --present")
	}
	ctx, stop := f.App.Interruptible(cmd.Context())
	defer stop()
	l := &liveFollower{flags: f, text: text, present: present, print: func(line []byte) error {
		_, err := fmt.Fprintf(f.App.Stdout, "%s\n", printable.JSON(line))
		return err
	}}
	err := l.run(ctx)
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func (l *liveFollower) run(ctx context.Context) error {
	retry := pause.Backoff{First: liveFirstTry, Max: liveLastTry}
	since := time.Now()
	for began := false; ; {
		heard, err := l.once(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if heard {
			began, since = true, time.Now()
			retry.Reset()
		}
		var end *liveEnd
		var answer *client.Error
		switch {
		case errors.As(err, &end) && end.final(), errors.Is(err, errPrint):
			return err
		case errors.As(err, &answer) && answer.Status != http.StatusServiceUnavailable && answer.Status != http.StatusTooManyRequests:
			return err
		case !began && end == nil, time.Since(since) > livePatience:
			return err // it never worked, or not for long
		}
		if !retry.Wait(ctx) {
			return ctx.Err()
		}
	}
}

// errPrint means that standard output takes nothing.
var errPrint = errors.New("cannot write to standard output")

// once follows one stream to its end, which is always an error; heard tells that
// it had begun.
func (l *liveFollower) once(ctx context.Context) (heard bool, err error) {
	// The node may have come back at another port.
	c, err := l.flags.Client()
	if err != nil {
		return false, err
	}
	defer c.Close()
	body, err := json.Marshal(map[string]any{"query": l.text, "present": l.present})
	if err != nil {
		return false, err
	}
	header := http.Header{"Accept": {"text/event-stream"}}
	if l.id != "" {
		header.Set("Last-Event-ID", l.id)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(liveSilence, cancel)
	defer silence.Stop()
	resp, err := c.Request(ctx, http.MethodPost, "/query", nil, header, body)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	fmt.Fprint(l.flags.App.Stderr, l.flags.CheckConditions(ctx, c))
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(make([]byte, 0, 64<<10), maxLiveLine)
	var event, data string
	for lines.Scan() {
		silence.Reset(liveSilence)
		if strings.HasPrefix(lines.Text(), ":") {
			continue // a sign of life
		}
		name, value, _ := strings.Cut(lines.Text(), ": ")
		switch name {
		case "event":
			event = value
		case "data":
			data = value
		case "id":
			l.id = value
		case "":
			if event != "" {
				if err := l.take(event, data); err != nil {
					return true, err
				}
			}
			event, data = "", ""
		}
	}
	if err := lines.Err(); err != nil {
		return true, fmt.Errorf("cannot read the live query's events: %w", err)
	}
	return true, errors.New("the node closed the live query; check that the node is still running, and see its log")
}

// take prints an event as one line of JSON.
func (l *liveFollower) take(event, data string) error {
	if event == "cut" {
		end := &liveEnd{Message: "the node closed the live query"}
		if err := json.Unmarshal([]byte(data), end); err != nil {
			return fmt.Errorf("cannot decode the reason why the node closed the live query: %w", err)
		}
		return end
	}
	line := append([]byte(`{"event":`), quoteJSON(event)...)
	if rest := strings.TrimPrefix(data, "{"); rest != "}" {
		line = append(line, ',')
		line = append(line, rest...)
	} else {
		line = append(line, '}')
	}
	if !json.Valid(line) {
		return fmt.Errorf("the node sent invalid JSON in the event %q", event)
	}
	if err := l.print(line); err != nil {
		return fmt.Errorf("%w: %w", errPrint, err)
	}
	return nil
}

// quoteJSON is a string as JSON.
func quoteJSON(s string) []byte {
	b, err := json.Marshal(s)
	if err != nil {
		return []byte(`""`) // no string fails
	}
	return b
}
