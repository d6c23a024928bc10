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
	topic, now, p := eventlog.ActorStateTopic("h", testID, 1), time.Now(), setting("devices")
	if err := log.EnsureTopics(t.Context(), topic); err != nil {
		t.Fatal(err)
	}
	logtest.Commit(t, log, topic.Name, now.UnixMilli(), "replaced", "noted")
	o := actorOptions{Hub: "h", Log: log, Dir: t.TempDir(), Now: func() time.Time { return now }}
	s, err := snapshotActors(t.Context(), o, map[string][]byte{p.Key: p.Value}, &backupfile.Header{})
	if err != nil {
		t.Fatal(err)
	}
	logtest.Commit(t, log, topic.Name, now.UnixMilli(), "newer")
	for _, want := range []string{"noted", "newer"} {
		var got []backupfile.Entry
		err := s.Write(t.Context(), func(e *backupfile.Entry) error {
			got = append(got, *e)
			return nil
		})
		if err != nil || !reflect.DeepEqual(got, []backupfile.Entry{*record(0, "", "1"), *record(0, "k", want)}) {
			t.Errorf("the entries are %+v, want the value %q: %v", got, want, err)
		}
		now = now.Add(eventlog.ActorStateLag)
	}
}
