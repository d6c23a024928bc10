package cli

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/client"
)

// maxTailLine bounds one record as JSON: a megabyte of value, escaped.
const maxTailLine = 8 << 20

// ErrTailDone is what a visitor returns to end a tail without an error.
var ErrTailDone = errors.New("done")

type TailOptions struct {
	From   string    // "start" or "end"
	To     time.Time // zero: no end
	Follow bool
	Limit  int // 0: none
	// Records are further parameters of the request.
	Records url.Values
}

// Tail calls visit for each line of a topic's records; the line is valid during
// the call.
func (c *AdminClient) Tail(ctx context.Context, topic string, o TailOptions, visit func(line []byte) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	q := url.Values{"from": {o.From}, "follow": {strconv.FormatBool(o.Follow)}}
	maps.Copy(q, o.Records)
	if !o.To.IsZero() {
		q.Set("to", o.To.Format(time.RFC3339Nano))
	}
	if o.Limit > 0 {
		q.Set("limit", strconv.Itoa(o.Limit))
	}
	err := c.Follow(ctx, "/topics/"+url.PathEscape(topic)+"/records", q, visit)
	if errors.Is(err, ErrTailDone) {
		return nil
	}
	if err != nil {
		return err
	}
	if o.Follow && o.Limit == 0 && ctx.Err() == nil {
		return fmt.Errorf("the node stopped sending the records of %s; check that the node is still running, and see its log", topic)
	}
	return nil
}

// Follow calls visit for each line of an answer, until its first error.
func (c *AdminClient) Follow(ctx context.Context, path string, q url.Values, visit func(line []byte) error) error {
	resp, err := c.Request(ctx, "GET", path, q, nil, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(make([]byte, 0, 64<<10), maxTailLine)
	for lines.Scan() {
		if len(lines.Bytes()) == 0 {
			continue // a sign of life from a quiet topic
		}
		if bytes.HasPrefix(lines.Bytes(), []byte(`{"error":`)) {
			return client.ParseError(http.StatusOK, lines.Bytes())
		}
		if err := visit(lines.Bytes()); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("cannot read the node's response to the request %s: %w", path, err)
	}
	return nil
}
