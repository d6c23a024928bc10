package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

func TestRepliesTravelWhole(t *testing.T) {
	codec, err := wire.New(map[string]error{"not_found": device.ErrNotFound}, wire.Of[*replies]("replies"))
	if err != nil {
		t.Fatal(err)
	}
	asker, got := &Registry{options: Options{Codec: codec}, pending: newPendingRequests("n-1")}, []partition.Reply{}
	owner := &Registry{group: &host.Group{GroupOptions: host.GroupOptions{Life: "n-2"}}, options: Options{Codec: codec, Forward: func(process string, p int32, m any) {
		if process != "n-1" || p != 5 {
			t.Errorf("replies of partition %d are sent to %s", p, process)
		}
		if m, err = codec.Copy(m); err != nil {
			t.Fatal(err)
		}
		if !asker.TakeReplies(m) {
			t.Errorf("%T is not taken for replies", m)
		}
	}}}
	sent := []partition.Reply{
		{Version: 7, Next: 12},
		{Next: 13, Err: fmt.Errorf("device d: %w", device.ErrNotFound)},
		{Next: 14, Document: &device.Document{Entry: device.Entry{Identity: device.Identity{DeviceID: "d", Status: device.Enabled, ETag: "e"}}, Twin: device.NewTwin()}},
		{Next: 15, Offset: 14, Count: 3, Changed: true, Commands: []device.Delivery{{}}, Job: &device.Job{ID: "j"}, Part: &device.JobPart{}, Row: &device.JobRow{}, Feedback: &device.FeedbackBatch{}},
	}
	for i := range sent {
		if sent[i].Request, err = asker.pending.add(func(r partition.Reply) { got = append(got, r) }, false); err != nil {
			t.Fatal(err)
		}
	}
	owner.answer(5, sent)
	if len(got) != len(sent) {
		t.Fatalf("%d replies of %d arrived", len(got), len(sent))
	}
	for i := range sent {
		if errors.Is(got[i].Err, device.ErrNotFound) != errors.Is(sent[i].Err, device.ErrNotFound) {
			t.Errorf("reply %d has the error %v, want that of %v", i, got[i].Err, sent[i].Err)
		}
		got[i].Err, sent[i].Err = nil, nil
		// Times are equal as bytes, but not as values.
		want, err := json.Marshal(sent[i])
		if err != nil {
			t.Fatal(err)
		}
		if b, err := json.Marshal(got[i]); err != nil || string(b) != string(want) {
			t.Errorf("reply %d arrived as %s, want %s: %v", i, b, want, err)
		}
	}
}

// farOwner is the owner of all partitions, in another process, whose cores have a position.
type farOwner struct {
	host.Owners
	codec    *wire.Codec
	position int64
}

func (o *farOwner) Here(int32) bool { return false }

func (o *farOwner) Ask(context.Context, int32, any) (any, error) {
	v, err := o.codec.EncodeValue(o.position)
	return &response{Value: v, Next: o.position}, err
}

func TestRepliesLostWithALinkAreNotWaitedFor(t *testing.T) {
	codec, err := wire.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		owner := &farOwner{codec: codec, position: 12}
		reg := &Registry{options: Options{Codec: codec}, pending: newPendingRequests("n-1"), group: &host.Group{GroupOptions: host.GroupOptions{Owners: owner}}}
		var mu sync.Mutex // guards got: a timer reports the lost replies
		got := map[string]error{}
		request := map[string]string{}
		for name, offset := range map[string]int64{"lost": 10, "late": 11, "not applied": 12} {
			r, err := reg.pending.add(func(r partition.Reply) {
				mu.Lock()
				defer mu.Unlock()
				got[name] = r.Err
			}, false)
			if err != nil {
				t.Fatal(err)
			}
			reg.pending.appended(r, 3, offset)
			request[name] = r
		}
		reg.LinkMade(t.Context(), 2)
		reg.LinkMade(t.Context(), 3)
		pause.For(t.Context(), replyWithin/2)
		reg.pending.answer([]partition.Reply{{Request: request["late"]}})
		pause.For(t.Context(), replyWithin)
		synctest.Wait()
		if err := got["lost"]; !errors.Is(err, device.ErrUnavailable) {
			t.Errorf("a request whose reply was lost got %v", err)
		}
		if err, ok := got["late"]; !ok || err != nil {
			t.Errorf("a request whose reply came late got %v", err)
		}
		if err, ok := got["not applied"]; ok {
			t.Errorf("a request that the core has not applied got %v", err)
		}
	})
}
