package pipelines

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// snapshot flushes, and takes snapshots of two thirds of the pipelines, so that a recovery mixes all kinds
// of states. The next commit names the snapshots.
func (r *rig) snapshot() {
	r.t.Helper()
	r.commit()
	r.rounds++
	var ids []string
	for i, at := range r.last.clocks {
		if (r.rounds+i)%3 == 0 {
			continue
		}
		ready, err := r.core.BeginSnapshot(at.ID)
		if r.check(err); ready {
			ids = append(ids, at.ID)
		}
	}
	r.flush()
	for _, id := range ids {
		state := partitiontest.Memory{}
		for _, prefix := range StatePrefixes(id) {
			r.check(r.store.Scan(prefix, partition.PrefixEnd(prefix), partitiontest.MemoryScratch{Memory: state}.Set))
		}
		r.snapshots = append(r.snapshots, state)
		r.core.FinishSnapshot(id, Snapshot{ID: uint64(len(r.snapshots)), Offset: r.core.find(id).core.position})
	}
}

// loadSnapshot treats a snapshot that a test has set to nil as damaged.
func (r *rig) loadSnapshot(id string, s Snapshot) (bool, error) {
	deleteState(partitiontest.MemoryBatch(r.store), id)
	r.store[string(ImportMark(id))] = []byte{1}
	maps.Copy(r.store, r.snapshots[s.ID-1])
	return r.snapshots[s.ID-1] != nil, nil
}

// recovery lets all input expire that the snapshots have released, and the input below r.expired.
func (r *rig) recovery() Recovery {
	start := r.last.position
	for _, at := range r.last.clocks {
		start = min(start, max(at.Rewind, at.Snapshot.Offset))
	}
	if len(r.snapshots) == 0 || r.mayLose {
		start = r.expired
	}
	return Recovery{Position: r.last.position, Input: r.retained(start), OldStore: r.saved != nil && r.saved.position < start, MayLose: r.mayLose}
}

func (r *rig) retained(start int64) Retained {
	return Retained{Start: start, Arrival: siteReading(start).Arrival, Now: partitiontest.Base + windows.Day}
}

// lossRig runs queries under the names a, b and so on.
func lossRig(t *testing.T, o Options, queries ...string) *rig {
	r := newRig(t, o, 0)
	r.mayLose = true
	var defs []Definition
	for i, query := range queries {
		defs = append(defs, Definition{Name: string(rune('a' + i)), Query: query, Early: windows.Second})
	}
	r.plans(defs, nil)
	return r
}

// readUpTo applies one record for each second, and commits.
func (r *rig) readUpTo(end int64) {
	for offset := int64(len(r.log)); offset < end; offset++ {
		r.apply(siteReading(offset))
	}
	r.commit()
}

// wantCounts compares the rows of a topic. A question mark stands for HeaderIncomplete.
func (r *rig) wantCounts(topic, want string) {
	r.t.Helper()
	var got []string
	for _, row := range r.rows {
		if fields := strings.Fields(row); fields[0] == topic {
			value := strings.TrimSuffix(strings.TrimPrefix(fields[len(fields)-1], `{"n":`), "}")
			got = append(got, value+strings.Repeat("?", strings.Count(row, device.HeaderIncomplete+"=true")))
		}
	}
	if !slices.Equal(got, strings.Fields(want)) {
		r.t.Errorf("topic %s has the rows %v, want %s", topic, got, want)
	}
}

const (
	longCounts  = "SELECT COUNT(*) AS n INTO long FROM s GROUP BY Tumbling(second, 20)"
	shortCounts = "SELECT COUNT(*) AS n INTO short FROM s GROUP BY Tumbling(second, 5)"
)

func TestOnlyThePipelineWithoutItsInputLosesState(t *testing.T) {
	damaged := func(r *rig) {
		r.snapshot()
		clear(r.snapshots)
	}
	for name, c := range map[string]struct {
		atOffset8 func(*rig)
		expired   int64
		store     ending
		want      string
	}{
		"a snapshot":                   {(*rig).snapshot, 8, lost, "20 20"},
		"a snapshot and an old store":  {(*rig).snapshot, 8, moved, "20 20"},
		"no snapshot":                  {(*rig).flush, 8, lost, "12? 20"},
		"a snapshot before a gap":      {(*rig).snapshot, 10, lost, "18? 20"},
		"a store before a gap":         {(*rig).flush, 10, kept, "18? 20"},
		"a damaged snapshot":           {damaged, 8, lost, "12? 20"},
		"a damaged snapshot and input": {damaged, 0, lost, "20 20"},
	} {
		t.Run(name, func(t *testing.T) {
			r := lossRig(t, senderOptions(0, 1), longCounts, shortCounts)
			r.readUpTo(2)
			r.flush()
			r.other, r.otherAt = maps.Clone(r.store), r.saved
			r.readUpTo(8)
			c.atOffset8(r)
			r.readUpTo(13)
			r.expired = c.expired
			r.crash(c.store)
			r.readUpTo(15)
			r.crash(kept) // the mark must survive
			r.readUpTo(41)
			r.wantCounts("long", c.want)
			r.wantCounts("short", "5 5 5 5 5 5 5 5")
		})
	}
}

func TestALossRepeatsNoRowOfAnOldState(t *testing.T) {
	r := lossRig(t, senderOptions(0, 1), longCounts)
	r.readUpTo(8)
	r.snapshot()
	r.readUpTo(25)
	r.expired = 25
	r.crash(kept)
	r.readUpTo(61)
	r.wantCounts("long", "20 15? 20")
}

func TestALossMarksTheRowsBehindTheShuffleTopic(t *testing.T) {
	senders := []*rig{lossRig(t, senderOptions(0, 2), longCounts), lossRig(t, senderOptions(1, 2), longCounts)}
	m := onlyMerger(t, senders[0].defs, senders...)
	m.sent = nil
	senders[0].readUpTo(13)
	senders[0].expired = 8
	senders[0].crash(lost)
	for _, r := range senders {
		r.readUpTo(41)
	}
	m.commit()
	m.wantCounts("long", "32? 40")
}

func TestReadersOfIncompleteRowsMarkTheirOwnRows(t *testing.T) {
	r := lossRig(t, senderOptions(0, 1), shortCounts, "SELECT v AS n INTO copy FROM s WHERE v BETWEEN 5 AND 7")
	r.readUpTo(6)
	marked := siteReading(6)
	marked.Headers = []partition.Header{{Key: device.HeaderIncomplete, Value: []byte("true")}}
	r.apply(marked)
	r.readUpTo(16)
	r.wantCounts("short", "5 5? 5")
	r.wantCounts("copy", "5 6? 7")
}

func TestSkippingUnreadInputKeepsTheState(t *testing.T) {
	r := lossRig(t, senderOptions(0, 1), longCounts)
	r.readUpTo(8)
	r.log = append(r.log, siteReading(8), siteReading(9))
	r.check(r.core.SkipDeleted(r.retained(10)))
	r.readUpTo(41)
	r.wantCounts("long", "18? 20")
}

func TestAQuietPartitionNeedsNoOldInput(t *testing.T) {
	r := lossRig(t, senderOptions(0, 1), "SELECT COUNT(*) AS n INTO o FROM s TIMESTAMP BY EventEnqueuedUtcTime OVER deviceId GROUP BY deviceId, Tumbling(second, 5)")
	r.readUpTo(3)
	r.tick(partitiontest.Base + windows.Hour)
	r.commit()
	r.wantCounts("o", "3")
	if got := r.last.clocks[0].Rewind; got != 3 {
		t.Errorf("a rebuild would start at offset %d of 3", got)
	}
}
