package pipelines

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// catchUp feeds the lanes of a rig as a host does, until they have joined.
func catchUp(r *rig) {
	for _, f := range r.core.Feeds() {
		from, journal := f.Position(), r.journal
		for offset := from; offset <= r.core.Position() && f.Position() >= 0; offset++ {
			for ; len(journal) > 0 && journal[0].Position <= offset; journal = journal[1:] {
				if journal[0].Position >= from && r.recovers(f.Replay(journal[0])) {
					catchUp(r)
					return
				}
			}
			if offset < r.core.Position() && r.recovers(f.Apply(&r.log[offset])) {
				catchUp(r)
				return
			}
		}
		r.check(f.Skip(r.core.Position()))
		if f.Position() >= 0 {
			r.check(f.Join())
		}
	}
	r.commit()
}

func TestALaneDoesNotRepeatTheDeadLettersOfUnreadableRecords(t *testing.T) {
	old, next := Definition{Name: "p", Query: "SELECT v INTO o FROM s", Early: windows.Hour}, Definition{Name: "p", Query: "SELECT site INTO o FROM s", Early: windows.Hour, Run: 2}
	other := Definition{Name: "q", Query: next.Query, Early: windows.Hour}
	for name, second := range map[string]Definition{"an edit": next, "a backfill beside another pipeline": other} {
		r := newRig(t, senderOptions(0, 1), 0)
		unreadable := func() {
			for _, payload := range []string{"", "{"} {
				record := siteReading(int64(len(r.log)))
				record.Value = []byte(payload)
				r.apply(record)
			}
		}
		r.plans([]Definition{old}, nil)
		unreadable()
		outgoing, incoming := FullDuty(), FullDuty()
		if incoming.Start = 0; second.Name == old.Name {
			outgoing.Outgoing, outgoing.Gives, incoming.Takes = true, 2, 2
		}
		r.core.Direct(map[Run]*Duty{RunOf(&old): &outgoing, RunOf(&second): &incoming})
		r.plans([]Definition{old, second}, nil)
		unreadable()
		catchUp(r)
		unreadable()
		r.commit()
		letters := slices.DeleteFunc(r.rows, func(row string) bool { return !strings.HasPrefix(row, "dead") })
		if len(letters) != len(r.log) {
			t.Errorf("%s: %d unreadable records have %d dead letters", name, len(r.log), len(letters))
		}
	}
}

// shuffledSteps returns the options and the input of the only core of the shuffle topic.
func shuffledSteps(t *testing.T, s *scene, defs []Definition) (Options, []step) {
	sent := make([][]partition.Record, s.partitions)
	for p := range sent {
		r := newRig(t, senderOptions(int32(p), int32(s.partitions)), 0)
		r.sent = func(o partition.Output) {
			sent[p] = append(sent[p], partition.Record{Key: slices.Clone(o.Key), Value: slices.Clone(o.Value)})
		}
		r.crashing(s.r, append([]step{{defs: defs}}, s.steps("s", p)...), faults{every: 1 << 30, commit: 3})
	}
	return onlyMerger(t, nil).options, interleave(s.r, sent, 0)
}

// A run starts in the past, is held and let go at random, and its node crashes meanwhile.
func TestOperatorsInLanesGiveTheSameRows(t *testing.T) {
	const from = " INTO o FROM s TIMESTAMP BY t"
	for _, query := range []string{
		"SELECT id, LAG(id) OVER (PARTITION BY site LIMIT DURATION(second, 20)) AS previous" + from,
		"SELECT site, COUNT(*) AS n, System.Timestamp() AS at" + from + " GROUP BY site, SessionWindow(second, 3, 20)",
		"SELECT site, SUM(v) AS n, System.Timestamp() AS at" + from + " GROUP BY site, SlidingWindow(second, 10)",
		"SELECT site, TIME_AVG(v) AS mean, INCREASE(v) AS n, System.Timestamp() AS at" + from + " GROUP BY site, Hopping(second, 10, 5) HOLD Duration(second, 12)",
		`WITH j AS (SELECT a.site, b.id FROM s a TIMESTAMP BY t LEFT JOIN s b TIMESTAMP BY t ON a.site = b.site AND DATEDIFF(second, a, b) BETWEEN 1 AND 5)
			SELECT site, SUM(id) AS n, System.Timestamp() AS at INTO o FROM j GROUP BY site, Tumbling(second, 10)`,
	} {
		runSeeds(t, 2, 4, func(t *testing.T, seed uint64) {
			defs := []Definition{{Name: "p", Query: query, Late: 2 * sceneDisorder, OutOfOrder: sceneDisorder, Early: windows.Hour}}
			options, steps := senderOptions(0, 1), newScene(8*seed, "s").steps("s", 0)
			if seed%2 == 1 {
				options, steps = shuffledSteps(t, newScene(8*seed+1, "s"), defs)
			}
			run := func(r *rig, before func(i int)) []string {
				for i, s := range steps {
					if before(i); s.record != nil {
						r.apply(*s.record)
					} else {
						r.tick(s.tick)
					}
				}
				r.commit()
				return slices.Sorted(slices.Values(r.rows))
			}
			plain := newRig(t, options, 0)
			plain.plans(defs, nil)
			want := run(plain, func(int) {})

			r, random, duty := newRig(t, options, int64(seed/2%2)), rand.New(rand.NewPCG(seed, 1)), FullDuty()
			duty.Start, r.duties = 0, map[Run]*Duty{{Name: "p"}: &duty}
			r.fresh(0)
			r.plans(nil, nil) // the core of the shuffle topic must know the settings of the senders
			got := run(r, func(i int) {
				switch n := random.IntN(40); {
				case i < 30:
				case i == 30:
					r.plans(defs, nil)
				case n == 0 && i < len(steps)-1:
					duty.Held = true
					r.change()
				case n < 4 || i == len(steps)-1:
					duty.Held = false
					r.change()
					catchUp(r)
				case n < 7:
					r.commit()
					r.crash(ending(n - 4))
				case n < 9:
					r.flush()
				case n < 12:
					r.snapshot()
					catchUp(r) // a held lane returns to its position for the next snapshot
				case n < 18:
					r.commit()
				}
			})
			if compare(t, want, got); len(want) == 0 {
				t.Errorf("no rows for %s", query)
			}
		})
	}
}
