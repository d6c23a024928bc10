package logserver

import (
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/disk"
)

func TestAProducerIsToldWhatTheDiskLacks(t *testing.T) {
	q := disk.NewQuota(vfs.NewMem(), 1<<30)
	s := start(t, Options{Dir: "/log", FS: q})
	createTopic(t, s, "a", 1)
	w := dial(t, s)
	q.SetFree(10 << 20)
	for deadline := time.Now().Add(20 * time.Second); ; <-time.After(time.Millisecond) {
		rp := produced(t, ask[*kmsg.ProduceResponse](w, produceRequest("a", 0, -1, recordBatch("v")), 8))
		if rp.ErrorCode == 0 && time.Now().Before(deadline) {
			continue // what is free is looked at now and then
		}
		if rp.ErrorCode != kerr.KafkaStorageError.Code || rp.ErrorMessage == nil {
			t.Fatalf("%+v", rp)
		}
		for _, part := range []string{"/log", "MiB free", "64 MiB needed"} {
			if !strings.Contains(*rp.ErrorMessage, part) {
				t.Errorf("%q does not say %q", *rp.ErrorMessage, part)
			}
		}
		break
	}
	if err := s.Trouble(); err == nil {
		t.Error("the server says that all is well")
	}
}
