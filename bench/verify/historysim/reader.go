package historysim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/bench/verify/simhub"
)

// errIncomplete is how a node reports an error after its answer has begun.
var errIncomplete = errors.New("the answer is incomplete or malformed")

// reader reads through the admin API of one node, and has the ledger judge the answers.
type reader struct {
	node   string
	admin  *client.Client
	ledger *ledger
}

// readFrom calls read with a reader for a node. It may be called while the node is killed and started.
func readFrom(n *simhub.Node, l *ledger, read func(*reader) error) error {
	admin, err := n.Dial()
	if err != nil {
		return err
	}
	defer admin.Close()
	return read(&reader{node: n.Name, admin: admin, ledger: l})
}

// farFuture returns a time after all messages, in Unix milliseconds. The default end of a range would
// leave out a message that arrived in the current millisecond.
func farFuture() string {
	return strconv.FormatInt(time.Now().Add(2*maxRounds*clockStep).UnixMilli(), 10)
}

type warning struct{ Code, Message string }

// checkWarnings notes the warnings that claim a gap. The log of the test deletes nothing.
func (r *reader) checkWarnings(place string, warnings []warning) {
	for _, w := range warnings {
		if w.Code == "gap" {
			r.ledger.wrong("%s: the answer has the warning %q", place, w.Message)
		}
	}
}

// checkDevice checks the history of a sender's device, and the sender's latest values. It reports
// whether the latest values include the last message.
func (r *reader) checkDevice(ctx context.Context, s *sender) (current bool, err error) {
	latest, err := r.latest(ctx, s)
	if err != nil {
		return false, err
	}
	place, began := "history at node "+r.node, r.ledger.now()
	rows, warnings, err := r.history(ctx, s.device)
	if err != nil {
		return false, err
	}
	r.checkWarnings(place, warnings)
	order := r.ledger.checkHistory(place, s.device, began, rows)
	if r.ledger.failed() { // a wrong history would make correct values look wrong
		return false, nil
	}
	return r.ledger.checkLatest("latest values at node "+r.node, s, latest, order[s]), nil
}

func (r *reader) latest(ctx context.Context, s *sender) (map[string]field, error) {
	var answer struct {
		Fields []struct {
			Path  string
			Value json.RawMessage
			Time  time.Time
		}
	}
	query := url.Values{}
	if s.module != "" {
		query.Set("module", s.module)
	}
	err := r.admin.Call(ctx, http.MethodGet, "/devices/"+s.device+"/latest", query, nil, nil, &answer)
	fields := map[string]field{}
	for _, f := range answer.Fields {
		fields[f.Path] = field{string(f.Value), f.Time.UnixMilli()}
	}
	return fields, err
}

func (r *reader) history(ctx context.Context, device string) (rows []row, warnings []warning, err error) {
	ctx, cancel := context.WithTimeout(ctx, client.Timeout)
	defer cancel()
	resp, err := r.admin.Request(ctx, http.MethodGet, "/devices/"+device+"/history", url.Values{"from": {"start"}, "to": {farFuture()}}, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	if header := resp.Header.Get("x-gemello-warnings"); header != "" {
		if err := json.Unmarshal([]byte(header), &warnings); err != nil {
			return nil, nil, fmt.Errorf("cannot decode the warnings %q: %w", header, err)
		}
	}
	for lines := json.NewDecoder(resp.Body); ; {
		var line historyLine
		if err := lines.Decode(&line); errors.Is(err, io.EOF) {
			return rows, warnings, nil
		} else if err != nil {
			return nil, nil, fmt.Errorf("cannot read the history of %s: %w: %w", device, errIncomplete, err)
		}
		rows = append(rows, row{device: device, module: line.Module, body: line.body(), properties: line.Properties, arrival: line.Time.UnixMilli(), readings: line.Readings})
	}
}

type historyLine struct {
	Time             time.Time
	Body             json.RawMessage
	Encoding, Module string
	Properties       map[string]string
	Readings         []reading
}

// body returns the bytes that were sent. If the line is malformed, the result matches no message.
func (h *historyLine) body() string {
	var text string
	var binary []byte
	switch {
	case h.Encoding == "text" && json.Unmarshal(h.Body, &text) == nil:
		return text
	case h.Encoding == "base64" && json.Unmarshal(h.Body, &binary) == nil:
		return string(binary)
	}
	return h.Encoding + string(h.Body)
}

type countResult struct {
	Rows     []count
	Warnings []warning
}

func (r *reader) count(ctx context.Context, skipDamaged bool) (result countResult, err error) {
	request := map[string]any{"query": countQuery, "from": "start", "to": farFuture(), "skipDamaged": skipDamaged}
	err = r.admin.Call(ctx, http.MethodPost, "/sql", nil, nil, request, &result)
	return result, err
}

// checkCounts checks the number of messages that SQL finds. See [ledger.checkCounts].
func (r *reader) checkCounts(ctx context.Context, settled bool) error {
	place, began := "SQL at node "+r.node, r.ledger.now()
	result, err := r.count(ctx, false)
	if err == nil {
		r.checkWarnings(place, result.Warnings)
		r.ledger.checkCounts(place, began, result.Rows, settled)
	}
	return err
}

// checkEmpty checks that SQL finds no message, and says so, while the files of finished days are away.
func (r *reader) checkEmpty(ctx context.Context) error {
	result, err := r.count(ctx, true)
	switch {
	case err != nil:
	case len(result.Rows) > 0:
		r.ledger.wrong("SQL finds messages of %s while all files are moved away, so it does not read them from the files", result.Rows[0].DeviceID)
	case !slices.ContainsFunc(result.Warnings, func(w warning) bool { return w.Code == "skippedFile" }):
		r.ledger.wrong("SQL does not warn that files are missing")
	}
	return err
}
