package backup

import (
	"reflect"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestASlowBackupReadsOnToANewerEnd(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{})
	topic := eventlog.ActorStateTopic("h", testID, 1)
	now := time.Now()
	if err := log.EnsureTopics(t.Context(), topic); err != nil {
		t.Fatal(err)
	}
	logtest.Commit(t, log, topic.Name, now.UnixMilli(), "replaced", "noted")

	p := actorPipeline("devices")
	o := actorOptions{hub: "h", log: log, dir: t.TempDir(), now: func() time.Time { return now }}
	s, err := snapshotActors(t.Context(), o, map[string][]byte{p.Key: p.Value}, &backupfile.Header{})
	if err != nil {
		t.Fatal(err)
	}
	logtest.Commit(t, log, topic.Name, now.UnixMilli(), "newer")

	for _, want := range []string{"noted", "newer"} {
		var got []backupfile.Entry
		err := s.write(t.Context(), func(e *backupfile.Entry) error {
			got = append(got, *e)
			return nil
		})
		if err != nil || !reflect.DeepEqual(got, []backupfile.Entry{*actorRecord(0, "", "1"), *actorRecord(0, "k", want)}) {
			t.Errorf("the entries are %+v, want the value %q: %v", got, want, err)
		}
		now = now.Add(eventlog.ActorStateLag)
	}
}
