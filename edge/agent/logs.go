package agent

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/internal/plainjson"
)

const (
	// maxLogAnswer leaves room below the limit of a method's payload for its envelope.
	maxLogAnswer = device.MaxMethodPayload - 1024
	// gzipFactor is how much more text is read for an answer that will be compressed.
	gzipFactor = 8
	// maxLogLines is the most lines of one module in an answer.
	maxLogLines = 10_000
)

type logReader func(context.Context, driver.LogOptions, func(driver.Line) bool) error

// logSource is a module whose logs were asked for.
type logSource struct {
	name string
	read logReader
	item logItem
}

// logAnswer is one element of the answer to GetModuleLogs.
type logAnswer struct {
	ID           string  `json:"id"`
	Payload      *string `json:"payload,omitempty"`
	PayloadBytes []byte  `json:"payloadBytes,omitempty"`
	Truncated    bool    `json:"truncated,omitempty"` // older lines were left out to fit the answer
}

// moduleLogs answers GetModuleLogs. The modules share the size of the answer, and each gets its
// newest lines that fit.
func (a *Agent) moduleLogs(ctx context.Context, payload []byte) ([]byte, error) {
	select {
	case a.readsLogs <- struct{}{}:
		defer func() { <-a.readsLogs }()
	case <-ctx.Done():
		return nil, fail(http.StatusTooManyRequests, "other requests for logs are still running; try again")
	}
	request, err := parseLogsRequest(payload, a.o.Now())
	if err != nil {
		return nil, err
	}
	sources, err := a.logSources(request.items)
	if err != nil {
		return nil, err
	}
	var answers [][]byte
	room := maxLogAnswer
	for i, source := range sources {
		answer, err := a.answerFor(ctx, request, source, room/(len(sources)-i))
		if err != nil {
			return nil, fmt.Errorf("cannot read the logs of module %q: %w", source.name, err)
		}
		answers = append(answers, answer)
		room -= len(answer) + 1
	}
	return slices.Concat([]byte("["), bytes.Join(answers, []byte(",")), []byte("]")), nil
}

// logSources returns the modules that the items select. The first item that selects a module counts.
func (a *Agent) logSources(items []logItem) ([]logSource, error) {
	all := []logSource{{name: "edgeAgent", read: a.events.of(manifest.AgentID)}, {name: "edgeHub", read: a.events.of(manifest.HubID)}}
	s := a.supervisor
	s.mu.Lock()
	for _, state := range s.machine.States() {
		source := logSource{name: state.Module.Name}
		if r := s.runs[source.name]; r != nil {
			source.read = r.instance.Logs
		}
		all = append(all, source)
	}
	s.mu.Unlock()

	var sources []logSource
	for _, item := range items {
		if id := systemModule(item.id); id != "" {
			item.id = id[1:]
		}
		// A name selects only its module, although as a pattern it would also match longer names.
		selects := func(source logSource) bool { return source.name == item.id }
		if !slices.ContainsFunc(all, selects) {
			pattern, err := compilePattern("id", "(?i)"+item.id)
			if err != nil {
				return nil, err
			}
			selects = func(source logSource) bool { return pattern.MatchString(source.name) }
		}
		for _, source := range all {
			if selects(source) && !slices.ContainsFunc(sources, func(other logSource) bool { return other.name == source.name }) {
				source.item = item
				sources = append(sources, source)
			}
		}
	}
	if len(sources) == 0 {
		return nil, fail(http.StatusNotFound, "no module of the deployment matches the id %.128q", items[0].id)
	}
	return sources, nil
}

// answerFor returns the JSON of a logAnswer that has at most room bytes.
func (a *Agent) answerFor(ctx context.Context, request logsRequest, source logSource, room int) ([]byte, error) {
	limit := room
	if request.gzip {
		limit *= gzipFactor
	}
	lines, truncated, err := newestLines(ctx, source, limit, room/8)
	if err != nil {
		return nil, err
	}
	var zipper *gzip.Writer
	for {
		answer := logAnswer{ID: source.name, Truncated: truncated}
		text := a.formatLines(source.name, lines, request.json)
		if request.gzip {
			var b bytes.Buffer
			if zipper == nil {
				zipper = gzip.NewWriter(&b)
			}
			zipper.Reset(&b)
			_, _ = zipper.Write([]byte(text)) // a buffer cannot fail
			_ = zipper.Close()
			answer.PayloadBytes = b.Bytes()
		} else {
			answer.Payload = &text
		}
		encoded := plainjson.Encode(answer)
		if len(encoded) <= room || len(lines) == 0 {
			return encoded, nil
		}
		// Escapes and compression make the size hard to predict, so shrink in proportion and retry.
		keep := len(lines) * room / len(encoded) * 19 / 20
		lines, truncated = lines[len(lines)-keep:], true
	}
}

// newestLines returns the last lines that the source's item selects, up to limit bytes and with each
// line cut to maxLine bytes. It also reports whether the limit left out any lines.
func newestLines(ctx context.Context, source logSource, limit, maxLine int) (lines []driver.Line, truncated bool, err error) {
	if source.read == nil {
		return nil, false, nil // the module has not run since the gateway started
	}
	item := source.item
	hints := item.LogOptions
	// A limit on lines bounds the memory for short lines, and saves the driver from reading a long
	// log from its start.
	maxLines := min(limit/8, maxLogLines)
	if hints.Tail == 0 || hints.Tail > maxLines {
		hints.Tail = maxLines + 1
	}
	if item.pattern != nil || item.severity >= 0 || !item.Until.IsZero() {
		hints.Tail = 0 // the tail counts the lines that pass the filters
	}
	held, selected := 0, 0
	err = source.read(ctx, hints, func(line driver.Line) bool {
		if !item.selects(line) {
			return ctx.Err() == nil
		}
		selected++
		line.Text = strings.Clone(clip(line.Text, maxLine))
		lines = append(lines, line)
		held += len(line.Text)
		for held > limit || len(lines) > maxLines || item.Tail > 0 && len(lines) > item.Tail {
			held -= len(lines[0].Text)
			lines = lines[1:]
		}
		return ctx.Err() == nil
	})
	if err == nil {
		err = ctx.Err()
	}
	return lines, len(lines) < selected && (item.Tail == 0 || len(lines) < item.Tail), err
}

// formatLines returns lines as text, or as a JSON array with the members that Azure IoT Edge uses.
func (a *Agent) formatLines(module string, lines []driver.Line, asJSON bool) string {
	var b strings.Builder
	if !asJSON {
		for _, line := range lines {
			b.WriteString(line.Text)
			b.WriteByte('\n')
		}
		return b.String()
	}
	b.WriteByte('[')
	for i, line := range lines {
		if i > 0 {
			b.WriteByte(',')
		}
		b.Write(plainjson.Encode(struct {
			Hub      string `json:"iothub"`
			Device   string `json:"device"`
			ID       string `json:"id"`
			Severity int    `json:"loglevel"`
			Text     string `json:"text"`
			Time     string `json:"timestamp"`
		}{a.o.HubHostname, a.o.DeviceID, module, severity(line.Text), line.Text, device.FormatTime(line.Time)}))
	}
	b.WriteByte(']')
	return b.String()
}
