package alarmsim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/persistence/eventlog"
)

// readEvents brings r.written up to date with the committed rows of the topic.
func (r *run) readEvents(ctx context.Context) error {
	ends, err := r.log.Stable(ctx, r.topic())
	if err != nil || ends[0] <= r.nextOffset {
		return err
	}
	err = r.log.ScanRange(ctx, r.topic(), 0, r.nextOffset, ends[0], func(record *eventlog.Record) error {
		var e event
		if err := json.Unmarshal(record.Value, &e); err != nil {
			return err
		}
		r.written, r.nextOffset = append(r.written, e), record.Offset+1
		return nil
	})
	if r.verdict.Events = len(r.written); err == nil {
		r.nextOffset = ends[0]
	}
	return err
}

// checkNode checks the topic, and the list of alarms at a node.
func (r *run) checkNode(ctx context.Context, n *simhub.Node) error {
	return r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		if err := r.readEvents(ctx); err != nil {
			return true, err
		}
		known := len(r.written)
		var list struct{ Alarms []event }
		if err := n.Admin.Call(ctx, http.MethodGet, "/alarms", nil, nil, nil, &list); err != nil {
			return simhub.Unavailable(err), err
		}
		// Kafka shows a transaction to readers a moment after it has confirmed the commit.
		if err := r.awaitEvents(ctx); err != nil {
			return false, err
		}
		r.verdict.checkOrder(r.written)
		r.verdict.checkList(n.Name, list.Alarms, r.written, known)
		return false, nil
	})
}

// judge makes the final checks, after the devices have stopped sending.
func (r *run) judge(ctx context.Context) error {
	messages := make([][]message, devices)
	// Silence takes longer than any other timer, so all other events come before those alarms.
	err := r.hub.Retry(ctx, func(ctx context.Context) (again bool, err error) {
		if err := r.readEvents(ctx); err != nil {
			return true, err
		}
		for i := range messages {
			if messages[i], err = r.messages(ctx, deviceName(i)); err != nil {
				return simhub.Unavailable(err), err
			}
			changes := changesOf(id{"silent", deviceName(i)}, r.written)
			if len(changes) == 0 || changes[len(changes)-1].state != raised ||
				slices.ContainsFunc(messages[i], func(m message) bool { return m.Time.UnixMilli() >= changes[len(changes)-1].at }) {
				return true, errNotSilent
			}
		}
		return false, nil
	})
	if err != nil && !errors.Is(err, errNotSilent) { // checkDevice reports a missing alarm
		return err
	}
	v := &r.verdict
	v.checkOrder(r.written)
	v.checkNotes(r.notes, r.written)
	for i, d := range r.devices {
		if v.Messages += len(messages[i]); int64(len(messages[i])) < d.acknowledged.Load() {
			v.Findings.Note(&v.Lost, "the hub has %d messages of %s, but acknowledged %d", len(messages[i]), deviceName(i), d.acknowledged.Load())
		}
		v.checkDevice(i, messages[i], r.written)
	}
	for _, n := range r.hub.Nodes {
		var list struct{ Alarms []event }
		err := r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
			err := n.Admin.Call(ctx, http.MethodGet, "/alarms", nil, nil, nil, &list)
			return simhub.Unavailable(err), err
		})
		if err != nil {
			return err
		}
		v.checkList(n.Name, list.Alarms, r.written, len(r.written))
	}
	return nil
}

var errNotSilent = errors.New("not every device has an alarm about its silence")

// messages returns the stored messages of a device, in the order of the device log.
func (r *run) messages(ctx context.Context, device string) (all []message, err error) {
	query := url.Values{"from": {"start"}, "to": {time.Now().Add(time.Hour).UTC().Format(time.RFC3339)}}
	resp, err := r.hub.Nodes[0].Admin.Request(ctx, http.MethodGet, "/devices/"+device+"/history", query, nil, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	for lines := json.NewDecoder(resp.Body); ; {
		var m message
		if err := lines.Decode(&m); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, fmt.Errorf("cannot read the messages of %s: %w", device, err)
		}
		all = append(all, m)
	}
}
