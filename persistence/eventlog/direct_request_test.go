package eventlog

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/logserver"
)

// The next batch would be taken for a repetition of one that the log has, and be lost.
func TestABatchThatMayBeWrittenKeepsItsSequence(t *testing.T) {
	for name, c := range map[string]struct {
		answers  []error
		producer int64
	}{
		"refused":                  {[]error{kerr.InvalidTimestamp}, 7},
		"refused after a failure":  {[]error{kerr.KafkaStorageError, kerr.InvalidTimestamp}, -1},
		"written after a failure":  {[]error{kerr.KafkaStorageError, nil}, 7},
		"an error of another kind": {[]error{kerr.OutOfOrderSequenceNumber}, -1},
	} {
		t.Run(name, func(t *testing.T) {
			now := time.Now()
			s := &directSender{directProducer: &directProducer{timeout: time.Minute}, id: 7, timer: time.NewTimer(time.Hour)}
			one := &recordBatch{partition: &partition{}, since: now}
			one.batch.Add(1, nil, nil, nil)
			s.batches = []*recordBatch{one}
			for _, err := range c.answers {
				s.handleResults([]logserver.Appended{{Err: err}}, now)
			}
			if s.id != c.producer || len(s.batches) > 0 {
				t.Errorf("goes on as producer %d with %d batches left, want %d and none", s.id, len(s.batches), c.producer)
			}
		})
	}
}
