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

func actorPipeline(source string) *backupfile.Entry {
	d := pipeline.Default()
	d.Name = "p"
	d.Query = "SELECT * INTO o FROM actor.a(" + source + " PARTITION BY site)"
	d.Functions = pipeline.FunctionsOf(map[string]string{"a": "function onMessage() {}"})
	d.Actors = pipeline.NamesOf(map[string]string{"a": testID})
	value, _ := json.Marshal(d)
	return &backupfile.Entry{Kind: backupfile.KindSetting, Key: "pipeline/p", Value: value}
}

func actorRecord(partition int32, key, value string) *backupfile.Entry {
	return &backupfile.Entry{Kind: backupfile.KindActor, Partition: partition, Key: testID + "/" + key, Value: []byte(value)}
}

// actorPlanOf plans a restore from 3 partitions.
func actorPlanOf(partitions int32, entries ...*backupfile.Entry) (*actorPlan, error) {
	p := newActorPlan(&backupfile.Header{Hub: "h", Partitions: 3}, partitions)
	for _, e := range entries {
		if err := p.check(e); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func TestOnlyActorsOverTopicsKeepTheirPositions(t *testing.T) {
	old := []actor.Position{{Time: 9, Number: 1}}
	a := actor.Position{Time: 1, Number: 1}
	b := actor.Position{Time: 2, Number: 1}
	at := func(p int32, last actor.Position) *backupfile.Entry {
		return actorRecord(p, actor.ProgressKey, string((&actor.Progress{Last: last, Earlier: [][]actor.Position{old}}).Append(nil)))
	}
	all := actor.Progress{Earlier: [][]actor.Position{old, {a, {}, b}}}

	for source, want := range map[string]map[int32]actor.Progress{"devices": {}, "readings": {0: all, 1: all}} {
		p, err := actorPlanOf(2, actorPipeline(source), actorRecord(0, "", "3"), at(0, a), at(2, b))
		if err != nil {
			t.Fatal(err)
		}

		got := map[int32]actor.Progress{}
		write := func(_ string, partition int32, _ string, value []byte) (err error) {
			got[partition], err = actor.DecodeProgress(value)
			return err
		}
		if err := errors.Join(p.move(at(2, b), write), p.finish(write)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, want %v: %v", source, got, want, err)
		}
	}
}

func TestAPlanRefusesDamagedEntries(t *testing.T) {
	s := actorPipeline("devices")
	first := actorRecord(0, "", "2")

	for name, entries := range map[string][]*backupfile.Entry{
		"no pipeline":         {first},
		"one ID twice":        {s, s},
		"no first entry":      {s, actorRecord(0, "kx", "v")},
		"two first entries":   {s, first, first},
		"too many partitions": {s, actorRecord(0, "", "4")},
		"no such partition":   {s, first, actorRecord(2, "kx", "v")},
		"unknown key":         {s, first, actorRecord(0, "x", "v")},
		"bad position":        {s, first, actorRecord(0, "p", "v")},
	} {
		if _, err := actorPlanOf(3, entries...); !errors.Is(err, backupfile.ErrCorrupt) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTheStateOfABrokenPipelineStaysOnItsPartitions(t *testing.T) {
	if p, err := actorPlanOf(3, actorPipeline("?"), actorRecord(0, "", "2")); err != nil || p.topics()[0].Partitions != 2 {
		t.Errorf("the same number of partitions: %v", err)
	}
	if _, err := actorPlanOf(4, actorPipeline("?"), actorRecord(0, "", "2")); err == nil || !strings.Contains(err.Error(), "actor.a of pipeline p") {
		t.Errorf("another number of partitions: %v", err)
	}
}
