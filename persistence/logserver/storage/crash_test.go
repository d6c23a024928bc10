package storage

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/internal/dev/soak"
)

func TestWhatWasAnsweredSurvivesACrashAtOnce(t *testing.T) {
	rounds := 200
	if !soak.On() {
		rounds = 20
	}
	for range rounds {
		mem := vfs.NewCrashableMem()
		c := newClock()
		l := open(t, c.lean(mem))
		mustCreate(t, l, "a", 1)
		clone := mem.CrashClone(vfs.CrashCloneCfg{})
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		l = open(t, c.lean(clone))
		if _, ok := l.Topic("a"); !ok {
			t.Error("the topic is gone")
			t.Log(mem.String())
			t.Log(clone.String())
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
