package historysim

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
)

const (
	// importedDays is over how many days the imports are spread. They are few, so that imports overlap.
	importedDays = 3
	// editPause is the time between two edits.
	editPause = Hour
)

// editedSenders are the senders whose messages the ledger of edits has.
func editedSenders() []*sender {
	return []*sender{{device: deletedDevice}, {device: deletedDevice, module: "probe"}, {device: typedDevice}}
}

// sendEdited sends the messages of an edited sender until ctx ends.
func (r *run) sendEdited(ctx context.Context, s *sender) {
	s.client.Send(ctx, simhub.Script{
		Random: s.random,
		Pause:  func() time.Duration { return time.Duration(s.random.Int64N(int64(4 * meanPause))) },
		Next: func() (simhub.Message, bool) {
			e := r.edits.add(s.device, 0)
			return simhub.Message{Body: e.body(), Acknowledged: func() { r.edits.acknowledge(e) }}, true
		},
	})
}

// keepEditing imports and deletes through all nodes, until stop is closed. It finishes each edit, so that
// the ledger always knows what the hub must have.
func (r *run) keepEditing(ctx context.Context, stop <-chan struct{}, random *rand.Rand) error {
	anyNode := func() *simhub.Node { return r.hub.Nodes[random.IntN(r.nodes)] }
	for step := 0; !r.ledger.failed(); step++ {
		var err error
		if step%3 == 1 {
			err = r.deleteHistory(ctx, anyNode())
		} else {
			err = r.importReadings(ctx, anyNode, random)
		}
		if err == nil {
			err = r.read(ctx, anyNode(), r.checkEdited)
		}
		if err != nil {
			return err
		}
		select {
		case <-stop:
			if step > 0 { // each run has an import and a deletion
				return nil
			}
		case <-time.After(editPause):
		}
	}
	return nil
}

// importReadings imports some readings, and then imports them again through any node.
func (r *run) importReadings(ctx context.Context, anyNode func() *simhub.Node, random *rand.Rand) error {
	var entries []*entry
	var readings []map[string]any
	for range 6 {
		at := time.Date(2020, 1, 1+random.IntN(importedDays), 0, 0, 0, random.IntN(1000)*int(time.Millisecond), time.UTC)
		e := r.edits.add([]string{deletedDevice, importedDevice}[random.IntN(2)], at.UnixMilli())
		entries, readings = append(entries, e), append(readings, map[string]any{"deviceId": e.device, "time": at, "body": json.RawMessage(e.body())})
	}
	var answer struct{ Added int }
	for range 2 {
		err := r.read(ctx, anyNode(), func(ctx context.Context, rd *reader) error {
			return rd.admin.Call(ctx, http.MethodPost, "/history/import", nil, nil, map[string]any{"readings": readings}, &answer)
		})
		if err != nil {
			return err
		}
	}
	for _, e := range entries {
		r.edits.acknowledge(e)
	}
	r.ledger.update(func(v *Verdict) {
		if v.Imports++; answer.Added > 0 {
			v.Findings.Note(&v.Doubled, "a repeated import has added %d readings", answer.Added)
		}
	})
	return nil
}

func (r *run) deleteHistory(ctx context.Context, n *simhub.Node) error {
	began := r.edits.tick()
	err := r.read(ctx, n, func(ctx context.Context, rd *reader) error {
		return rd.admin.Call(ctx, http.MethodDelete, "/devices/"+deletedDevice+"/history", nil, nil, nil, nil)
	})
	if err == nil {
		r.edits.deleted(began)
		r.ledger.update(func(v *Verdict) { v.Deletions++ })
	}
	return err
}

// checkEdited checks the history and the latest values of the edited devices.
func (r *run) checkEdited(ctx context.Context, rd *reader) error {
	began := r.edits.tick()
	var all []row
	for _, device := range []string{deletedDevice, importedDevice, typedDevice} {
		rows, _, err := rd.history(ctx, device)
		if err != nil {
			return err
		}
		all = append(all, rows...)
	}
	r.ledger.update(func(v *Verdict) {
		r.edits.checkRows(v, "history at node "+rd.node, began, all)
		r.edits.checkReadings(v, "history at node "+rd.node, all)
	})
	for _, s := range r.edited {
		if s.device != deletedDevice {
			continue
		}
		latest, err := rd.latest(ctx, s)
		if err != nil {
			return err
		}
		r.ledger.update(func(v *Verdict) { r.edits.checkLatest(v, "latest values at node "+rd.node, latest) })
	}
	return nil
}

// flushAll returns when all rows are in the files of finished days. In a cluster, a file goes there only
// after the file that it replaces has waited for its readers.
func (r *run) flushAll(ctx context.Context) error {
	return r.hub.Retry(ctx, func(ctx context.Context) (again bool, err error) {
		var status struct {
			Sources []struct{ Rows, Unpurged int }
		}
		if err := r.hub.Call(ctx, http.MethodPost, "/history/flush", url.Values{"merge": {"true"}}, nil, &status); err != nil {
			return false, err
		}
		if err := r.files.check(r.ledger); err != nil || r.ledger.failed() {
			return false, err
		}
		if len(status.Sources) == 0 || status.Sources[0].Unpurged > 0 || status.Sources[0].Rows != r.files.rows() {
			return true, errors.New("the folders of finished days do not have the rows that the history counts")
		}
		return false, nil
	})
}

// judgeEdited checks the edited devices at every node, and in the files of finished days. began is the
// time before the last flush.
func (r *run) judgeEdited(ctx context.Context, began int64) error {
	var rows []row
	for _, f := range r.files.known {
		rows = slices.Concat(rows, f.edited)
	}
	r.ledger.update(func(v *Verdict) { r.edits.checkRows(v, "files of finished days", began, rows) })
	for _, n := range r.hub.Nodes {
		if err := r.read(ctx, n, r.checkEdited); err != nil {
			return err
		}
	}
	return nil
}
