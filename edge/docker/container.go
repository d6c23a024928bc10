package docker

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/edge/agent/driver"
)

// maxLineBytes is the length at which a line of a log is cut.
const maxLineBytes = 16 << 10

// container is a started container. It implements [driver.Instance].
type container struct {
	engine   *client
	id       string
	warnings []string // what has failed in the container's setup
}

// Warning implements [driver.Warner].
func (c *container) Warning() string { return strings.Join(c.warnings, "; ") }

func (c *container) post(action string, query url.Values) request {
	return request{method: http.MethodPost, path: "/containers/" + c.id + "/" + action, query: query}
}

// Wait holds one request open until the container exits, so an idle gateway does not poll.
func (c *container) Wait(ctx context.Context) (driver.Exit, error) {
	var answer struct {
		StatusCode int
		Error      struct{ Message string }
	}
	if err := c.engine.await(ctx, c.post("wait", nil), &answer); err != nil {
		return driver.Exit{}, fmt.Errorf("cannot wait for the container: %w", err)
	}
	exit := driver.Exit{Code: answer.StatusCode, Description: oneLine(answer.Error.Message)}
	var details struct{ State struct{ OOMKilled bool } }
	if exit.Code != 0 && c.engine.call(ctx, get("/containers/"+c.id+"/json"), &details) == nil && details.State.OOMKilled {
		exit.Description = "out of memory"
	}
	return exit, nil
}

func (c *container) Stop(ctx context.Context, grace time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, grace+callTimeout)
	defer cancel()
	seconds := int((grace + time.Second - 1) / time.Second)
	if err := c.engine.await(ctx, c.post("stop", url.Values{"t": {strconv.Itoa(seconds)}}), nil); err != nil && !isNotFound(err) {
		return fmt.Errorf("cannot stop the container: %w", err)
	}
	return nil
}

func (c *container) Logs(ctx context.Context, o driver.LogOptions, yield func(driver.Line) bool) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	r := get("/containers/" + c.id + "/logs")
	r.query = url.Values{"stdout": {"1"}, "stderr": {"1"}, "timestamps": {"1"}}
	if o.Tail > 0 && o.Until.IsZero() { // the engine would take the tail first, and then apply until
		r.query.Set("tail", strconv.Itoa(o.Tail))
	}
	if o.Since.Unix() > 0 {
		r.query.Set("since", strconv.FormatInt(o.Since.Unix(), 10))
	}
	body, err := c.engine.open(ctx, r)
	if err == nil {
		defer body.Close()
		err = readLog(body, yield)
	}
	if err != nil {
		return fmt.Errorf("cannot read the container's log: %w", err)
	}
	return nil
}

// readLog passes the lines of an engine's log to yield. Each line begins with its time. The log is
// plain text if the container has a terminal, and is in frames otherwise.
func readLog(log io.Reader, yield func(driver.Line) bool) error {
	raw := bufio.NewReader(log)
	log = raw
	if start, _ := raw.Peek(4); len(start) == 4 && start[0] <= 2 && string(start[1:]) == "\x00\x00\x00" {
		log = &frames{from: raw}
	}
	lines := bufio.NewReaderSize(log, maxLineBytes)
	for {
		text, more, err := lines.ReadLine()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		line := driver.Line{Text: string(text)}
		stamp, rest, _ := strings.Cut(line.Text, " ")
		if t, err := time.Parse(time.RFC3339Nano, stamp); err == nil {
			line = driver.Line{Time: t, Text: rest}
		}
		if !yield(line) {
			return nil
		}
		for more {
			if _, more, err = lines.ReadLine(); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
	}
}

// frames reads the contents of a series of frames. A frame has a header of eight bytes: the stream,
// three zeros, and the length of the contents.
type frames struct {
	from io.Reader
	left int64 // in the current frame
}

func (f *frames) Read(p []byte) (int, error) {
	for f.left == 0 {
		var header [8]byte
		if _, err := io.ReadFull(f.from, header[:]); err != nil {
			return 0, err
		}
		f.left = int64(binary.BigEndian.Uint32(header[4:]))
	}
	n, err := f.from.Read(p[:min(int64(len(p)), f.left)])
	f.left -= int64(n)
	return n, err
}
