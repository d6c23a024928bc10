package pipelines

import (
	"context"
	"encoding/hex"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestPositionBytes(t *testing.T) {
	id := [16]byte{0: 0xaa, 15: 0xbb}
	value := encodePosition(id, 258)
	if got := hex.EncodeToString(value); got != "01"+"aa0000000000000000000000000000bb"+"0000000000000102" {
		t.Errorf("got %s", got)
	}
	if offset, err := decodePosition(value, id); offset != 258 || err != nil {
		t.Errorf("got %d, %v", offset, err)
	}
	if offset, err := decodePosition(value, [16]byte{1}); offset != 0 || err != nil {
		t.Errorf("in another topic: got %d, %v", offset, err)
	}
	if _, err := decodePosition(value[1:], id); err == nil {
		t.Error("accepted a damaged position")
	}
}

// Publishers are cancelled at random rows, some of them just as they commit, and none passes anything
// but the log to the next.
func TestEachRowIsPublishedOnce(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	log, _ := logtest.Start(t, logtest.Options{})
	topic := outputTopic("h", "m", "out")
	check(log.EnsureTopics(t.Context(), positionsTopic("h"), eventlog.EdgeStoreTopic(topic), eventlog.EdgeStoreTopic("messages")))

	const total = 120
	rows := []eventlog.Record{{Topic: topic, Value: make([]byte, ingest.MaxMessage+1)}}
	var want []string
	for n := range total {
		want = append(want, strconv.Itoa(n))
		rows = append(rows, eventlog.Record{Topic: topic, Value: []byte(want[n] + strings.Repeat(" ", batchBytes/5))})
	}
	rows[total].Headers = []eventlog.Header{{Key: "rev", Value: []byte("2")}}
	term, err := log.NewTerm(t.Context(), "rows", eventlog.TermOptions{})
	check(err)
	defer term.Close()
	check(term.Commit(t.Context(), rows))

	d := New(Options{Runner: &streams.Runner{}, Log: log, Hub: "h"})
	random := rand.New(rand.NewPCG(3, 4))
	var got []string
	var lastBag string
	for len(got) < total {
		ctx, cancel := context.WithCancel(t.Context())
		left := min(1+random.IntN(16), total-len(got))
		d.o.Record = func(m registry.Telemetry) eventlog.Record {
			if left--; left == 0 && strings.TrimSpace(string(m.Body)) != want[total-1] {
				go cancel()
			}
			return eventlog.Record{Topic: "messages", Key: []byte(m.Bag), Value: m.Body}
		}
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			(&publisher{instance: &instance{d: d, module: "m"}, topic: topic, output: "out"}).run(ctx)
		}()
		got = got[:0]
		tail := log.NewTail(eventlog.TopicInfo{Name: "messages"}, 0, 0)
		for len(got) < total && ctx.Err() == nil {
			b, err := tail.Read(t.Context(), total, 1<<30)
			check(err)
			for _, r := range b.Records {
				got, lastBag = append(got, strings.TrimSpace(string(r.Value))), string(r.Key)
			}
			if moved := tail.Moved(); moved != nil && len(got) < total {
				select {
				case <-moved:
				case <-ctx.Done():
				}
			}
		}
		tail.Close()
		cancel()
		<-ended
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
	if lastBag != "%24.on=out&%24.ct=application%2Fjson&%24.ce=utf-8&rev=2" {
		t.Errorf("the last row has the properties %s", lastBag)
	}
	if n := testutil.CollectAndCount(d.metrics.dropped); n > 1 { // a cancelled publisher may not have counted the large row
		t.Error("rows were dropped for another reason than their size")
	}
}
