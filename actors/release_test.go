package actors_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// kept is a record that release a1f756f left in a topic or, in a result topic, a
// row that it wrote after what its checkpoint had committed.
type kept struct {
	Topic  string
	Offset *int64 // where another record refers to it
	MS     *int64 // timestamp, else that of the append
	Key    string
	Value  string
	Base64 []byte
}

// That release let the arrival clock of a topic rise by at most `early` a record.
// The kept topic has a jump of minutes and a timestamp that lies a year ahead, so
// the windows that were open at its checkpoint hold other records than they would
// today. Its store is lost: they are built anew from the log, and the rows that
// follow are those that the release itself wrote.
func TestWindowsThatReleaseA1f756fLeftOpenGoOn(t *testing.T) {
	t.Parallel()
	const always = 100 * 365 * 24 * time.Hour
	f, err := os.Open("testdata/a1f756f.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	log, _ := logtest.Start(t, logtest.Options{Remote: true, Retention: always})
	// The client counts the time for delivery from a record's timestamp on.
	appender, err := log.NewAppender(eventlog.AppenderOptions{DeliveryTimeout: always})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(appender.Close)
	put := func(r *eventlog.Record) {
		t.Helper()
		failed := make(chan error, 1)
		appender.Append(t.Context(), r, func(_ *eventlog.Record, err error) { failed <- err })
		if err := <-failed; err != nil {
			t.Fatal(err)
		}
	}
	want, next := map[string][]string{}, map[string]int64{}
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var k kept
		if err := json.Unmarshal(lines.Bytes(), &k); err != nil {
			t.Fatal(err)
		}
		if _, made := next[k.Topic]; !made {
			if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: k.Topic, Partitions: 1}); err != nil {
				t.Fatal(err)
			}
			next[k.Topic] = 0
		}
		if strings.HasPrefix(k.Topic, "by") {
			want[k.Topic] = append(want[k.Topic], k.Value)
			continue
		}
		for k.Offset != nil && next[k.Topic] < *k.Offset { // where the end of a transaction was
			put(&eventlog.Record{Topic: k.Topic, Key: []byte("other"), Value: []byte{1}})
			next[k.Topic]++
		}
		r := &eventlog.Record{Topic: k.Topic, Key: []byte(k.Key), Value: append([]byte(k.Value), k.Base64...)}
		if k.MS != nil {
			r.Timestamp = time.UnixMilli(*k.MS)
		}
		put(r)
		next[k.Topic]++
	}
	n, err := actors.Start(t.Context(), actors.Options{
		Log: log, Cluster: joinCluster, Hub: "old", Data: t.TempDir(), Partitions: 1,
		CommitEvery: 20 * time.Millisecond, IdleTick: 20 * time.Millisecond,
	}, true)
	if err != nil {
		t.Fatal(err)
	}
	h := &harness{t: t, log: log, node: n}
	for topic, rows := range want {
		for i, row := range h.rows(topic, len(rows))[:len(rows)] {
			var w map[string]any
			if err := json.Unmarshal([]byte(rows[i]), &w); err != nil {
				t.Fatal(err)
			}
			got, _ := json.Marshal(row)
			if wanted, _ := json.Marshal(w); !bytes.Equal(got, wanted) {
				t.Errorf("row %d of %s is %s, want %s", i+1, topic, got, wanted)
			}
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := n.Stop(ctx); err != nil {
		t.Error(err)
	}
}
