package backup

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/sql/pipeline"
)

const testID = "0123456789abcdef"

func setting(source string) *backupfile.Entry {
	d := pipeline.Default()
	d.Name, d.Query = "p", "SELECT * INTO o FROM actor.a("+source+" PARTITION BY site)"
	d.Functions = pipeline.FunctionsOf(map[string]string{"a": "function onMessage() {}"})
	d.Actors = pipeline.NamesOf(map[string]string{"a": testID})
	value, _ := json.Marshal(d)
	return &backupfile.Entry{Kind: backupfile.KindSetting, Key: "pipeline/p", Value: value}
}

func record(partition int32, key, value string) *backupfile.Entry {
	return &backupfile.Entry{Kind: backupfile.KindActor, Partition: partition, Key: testID + "/" + key, Value: []byte(value)}
}

// planOf plans a restore from 3 partitions.
func planOf(partitions int32, entries ...*backupfile.Entry) (*actorPlan, error) {
	p := newActorPlan(&backupfile.Header{Hub: "h", Partitions: 3}, partitions)
	for _, e := range entries {
		if err := p.Check(e); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func TestOnlyActorsOverTopicsKeepTheirPositions(t *testing.T) {
	old, a, b := []actor.Position{{Time: 9, Number: 1}}, actor.Position{Time: 1, Number: 1}, actor.Position{Time: 2, Number: 1}
	at := func(p int32, last actor.Position) *backupfile.Entry {
		return record(p, actor.ProgressKey, string((&actor.Progress{Last: last, Earlier: [][]actor.Position{old}}).Append(nil)))
	}
	all := actor.Progress{Earlier: [][]actor.Position{old, {a, {}, b}}}
	for source, want := range map[string]map[int32]actor.Progress{"devices": {}, "readings": {0: all, 1: all}} {
		p, err := planOf(2, setting(source), record(0, "", "3"), at(0, a), at(2, b))
		if err != nil {
			t.Fatal(err)
		}
		got := map[int32]actor.Progress{}
		write := func(_ string, partition int32, _ string, value []byte) (err error) {
			got[partition], err = actor.DecodeProgress(value)
			return err
		}
		if err := errors.Join(p.Move(at(2, b), write), p.Finish(write)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, want %v: %v", source, got, want, err)
		}
	}
}

func TestAPlanRefusesDamagedEntries(t *testing.T) {
	s, first := setting("devices"), record(0, "", "2")
	for name, entries := range map[string][]*backupfile.Entry{
		"no pipeline":         {first},
		"one ID twice":        {s, s},
		"no first entry":      {s, record(0, "kx", "v")},
		"two first entries":   {s, first, first},
		"too many partitions": {s, record(0, "", "4")},
		"no such partition":   {s, first, record(2, "kx", "v")},
		"unknown key":         {s, first, record(0, "x", "v")},
		"bad position":        {s, first, record(0, "p", "v")},
	} {
		if _, err := planOf(3, entries...); !errors.Is(err, backupfile.ErrCorrupt) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTheStateOfABrokenPipelineStaysOnItsPartitions(t *testing.T) {
	if p, err := planOf(3, setting("?"), record(0, "", "2")); err != nil || p.Topics()[0].Partitions != 2 {
		t.Errorf("the same number of partitions: %v", err)
	}
	if _, err := planOf(4, setting("?"), record(0, "", "2")); err == nil || !strings.Contains(err.Error(), "actor.a of pipeline p") {
		t.Errorf("another number of partitions: %v", err)
	}
}
