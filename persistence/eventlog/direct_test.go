package eventlog_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
)

// failingDisk holds a log of this process. What it was given before a sync that fails
// stays.
type failingDisk struct {
	every atomic.Int32 // so many syncs of its write-ahead log one fails; 0: none does
	syncs atomic.Int32
}

func newFailingDisk(t *testing.T) (*failingDisk, *underTest) {
	t.Helper()
	d := &failingDisk{}
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch op.Kind {
		case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
			if n := d.every.Load(); n > 0 && strings.HasSuffix(op.Path, ".log") && d.syncs.Add(1)%n == 0 {
				return syscall.EIO
			}
		}
		return nil
	}))
	server, err := logserver.Start(within(t), logserver.Options{Dir: "log", FS: fs, SyncWrites: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	})
	u := &underTest{server: server, prefix: "t"}
	u.Log = u.connect(t, eventlog.Options{Server: server})
	return d, u
}

func TestRecordsThatADiskRefusedAreWrittenOnceWhenItIsBack(t *testing.T) {
	t.Parallel()
	disk, u := newFailingDisk(t)
	topic := u.topic(t, "log", eventlog.TopicSpec{Partitions: 3})
	a := u.appender(t, eventlog.AppenderOptions{MaxBatchBytes: 200})
	const senders, each = 4, 300
	var sent sync.WaitGroup
	disk.every.Store(12)
	for s := range senders {
		key := []byte("k" + strconv.Itoa(s))
		sent.Go(func() {
			for n := range each {
				a.Append(within(t), &eventlog.Record{Topic: topic, Key: key, Value: []byte(strconv.Itoa(n))}, func(r *eventlog.Record, err error) {
					if err != nil {
						t.Errorf("%s=%s: %v", r.Key, r.Value, err)
					}
				})
			}
		})
	}
	sent.Wait()
	if err := a.Flush(within(t)); err != nil {
		t.Fatal(err)
	}
	disk.every.Store(0)
	got := map[string][]string{}
	for p := range int32(3) {
		for _, w := range strings.Fields(u.committed(t, topic, p, 0)) {
			_, record, _ := strings.Cut(w, ":")
			key, value, _ := strings.Cut(record, "=")
			got[key] = append(got[key], value)
		}
	}
	for s := range senders {
		key := "k" + strconv.Itoa(s)
		if len(got[key]) != each {
			t.Errorf("%d records of %s, want %d", len(got[key]), key, each)
		}
		for n, v := range got[key] {
			if v != strconv.Itoa(n) {
				t.Fatalf("record %d of %s is %s", n, key, v)
			}
		}
	}
}

func TestADirectAppenderGivesUpInTimeAndGoesOnAfterwards(t *testing.T) {
	disk, u := newFailingDisk(t)
	topic := u.topic(t, "log", eventlog.TopicSpec{})
	a := u.appender(t, eventlog.AppenderOptions{DeliveryTimeout: 1})
	try := func(value string) error {
		done := make(chan error, 1)
		a.Append(within(t), &eventlog.Record{Topic: topic, Key: []byte("k"), Value: []byte(value)}, func(_ *eventlog.Record, err error) { done <- err })
		return <-done
	}
	if err := try("before"); err != nil {
		t.Fatal(err)
	}
	disk.every.Store(1)
	err := try("lost?")
	if !errors.Is(err, kerr.KafkaStorageError) || eventlog.Classify(err) != eventlog.Retry {
		t.Errorf("got %v", err)
	}
	disk.every.Store(0)
	for i := 0; ; i++ {
		if err = try("after"); err == nil {
			break
		}
		if !errors.Is(err, kerr.KafkaStorageError) {
			t.Fatal(err)
		}
	}
	if got := u.committed(t, topic, 0, 0); !strings.HasPrefix(got, "0:k=before ") || !strings.HasSuffix(got, ":k=after") {
		t.Errorf("got %q", got)
	}
}

func TestARecordAboveMaxBatchBytesIsRefusedAlone(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		a := u.appender(t, eventlog.AppenderOptions{MaxBatchBytes: 1000})
		outcomes := make(chan string, 3)
		for i, size := range []int{10, 1000, 800} {
			a.Append(within(t), &eventlog.Record{Topic: topic, Value: make([]byte, size)}, func(_ *eventlog.Record, err error) {
				outcomes <- fmt.Sprint(i, " ", errors.Is(err, kerr.MessageTooLarge), " ", err == nil)
			})
		}
		got := map[string]bool{<-outcomes: true, <-outcomes: true, <-outcomes: true}
		if !got["0 false true"] || !got["1 true false"] || !got["2 false true"] {
			t.Errorf("got %v", got)
		}
	})
}
