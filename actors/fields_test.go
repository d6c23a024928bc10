package actors_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestTheFieldsOfATopicAreThoseOfItsNewestRecords(t *testing.T) {
	r := newRig(t)
	n := r.run(t.TempDir(), actors.Options{})
	defer n.end()
	const records = 1100
	done := make(chan error, records)
	for i := range records {
		value := `{"gps":{"lat":1.5}}`
		if i < 100 {
			value = `{"old":1}`
		}
		r.appender.Append(t.Context(), &eventlog.Record{Topic: rigTopic, Key: []byte("k"), Value: []byte(value)}, func(_ *eventlog.Record, err error) { done <- err })
	}
	for range records {
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	var s *fields.Sample
	r.eventually("a sample within its timeout", func() bool {
		var err error
		s, err = n.Fields(t.Context(), rigTopic, pipeline.Payload{})
		return err == nil
	})
	if got := fmt.Sprint(s.Records(), s.Fields()); got != "1000 [{[gps] [record] 1000} {[gps lat] [float] 1000}]" {
		t.Errorf("got %s", got)
	}
	for _, topic := range []string{"missing", "hub.settings", "no topic"} {
		if _, err := n.Fields(t.Context(), topic, pipeline.Payload{}); !errors.Is(err, device.ErrNoObject) {
			t.Errorf("%s: %v", topic, err)
		}
	}
}
