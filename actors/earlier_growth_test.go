package actors_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

const (
	countByMeter = "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY deviceId, Tumbling(minute, 10)"
	countBySite  = "SELECT COUNT(*) AS v INTO sites FROM meters TIMESTAMP BY t GROUP BY site, Tumbling(minute, 10)"
)

// newUnappliedRig returns a rig without a topic, a node and a stored pipeline.
func newUnappliedRig(t *testing.T, query string) *billingRig {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	r := &billingRig{harness: newHarness(t), def: pipeline.Default(), base: time.Now().UTC().Truncate(time.Hour).Add(-time.Hour)}
	r.def.Name, r.def.Query, r.def.Late = "bills", query, windows.Day
	return r
}

// fillAndGrow creates the source with two readings of each meter, and then adds partitions as a Kafka tool does.
func (r *billingRig) fillAndGrow(before, after int32) {
	r.createTopic("meters", before)
	r.send(1, 2)
	r.check(r.log.GrowTopic(r.t.Context(), "meters", after))
}

func (r *billingRig) applyOther(name, query string) {
	d := r.def
	d.Name, d.Query = name, query
	r.store(change.How{}, d)
	r.awaitRunning(name)
}

func TestAPipelineThatStartsAcrossAGrowthGivesOneRowForEachKey(t *testing.T) {
	// Each history sends three readings of each meter, and leaves the pipeline stored.
	histories := map[string]func(*billingRig){
		"several growths": func(r *billingRig) {
			r.fillAndGrow(1, 2)
			r.send(3)
			r.check(r.log.GrowTopic(r.t.Context(), "meters", 3))
			r.store(change.How{}, r.def)
		},
		"keys move after the apply": func(r *billingRig) {
			r.fillAndGrow(2, 3)
			r.store(change.How{}, r.def)
			r.awaitRunning("bills")
			r.send(3)
		},
		"the growth comes between the apply and the start": func(r *billingRig) {
			r.store(change.How{}, r.def)
			r.stop()
			r.fillAndGrow(2, 3)
			r.send(3)
			r.start()
		},
		"from the start of a topic that another pipeline reads": func(r *billingRig) {
			r.fillAndGrow(2, 3)
			r.send(3)
			r.applyOther("sites", countBySite)
			r.store(change.How{FromStart: true}, r.def)
		},
		"an edit begins to group by the key": func(r *billingRig) {
			r.fillAndGrow(2, 3)
			r.send(3)
			r.applyOther("bills", countBySite)
			r.awaitInput(3)
			r.store(change.How{}, r.def)
		},
		"a restart from the start": func(r *billingRig) {
			r.fillAndGrow(2, 3)
			r.send(3)
			r.applyOther("bills", r.def.Query)
			r.store(change.How{Restart: true, FromStart: true}, r.def)
		},
	}

	for window, query := range map[string]string{"tumbling": countByMeter, "held": countByMeter + " HOLD Duration(minute, 5)"} {
		for name, history := range histories {
			t.Run(window+"/"+name, func(t *testing.T) {
				r := newUnappliedRig(t, query)
				r.start()
				t.Cleanup(r.stop)

				history(r)
				r.awaitRunning("bills")
				r.store(change.How{}, r.def) // as a configuration file does
				r.send(601)
				r.wantValues("counts", slices.Repeat([]float64{3}, meterCount)...)
			})
		}
	}
}

func TestAPipelineDoesNotRegroupASourceThatNeverGrew(t *testing.T) {
	r := newUnappliedRig(t, countByMeter)
	r.createTopic("meters", 3)
	r.send(1, 2)
	r.start()
	t.Cleanup(r.stop)

	r.store(change.How{}, r.def)
	r.awaitInput(3)
	if course := r.node.SharedSettings().Course("bills"); course.Version != 0 {
		t.Errorf("the pipeline has the course %+v", course)
	}
}

func TestAPipelineThatStartedAcrossAGrowthReturnsToItsCheaperPlan(t *testing.T) {
	r := newUnappliedRig(t, countByMeter)
	r.fillAndGrow(2, 3)

	var ahead atomic.Int64
	r.startWith(func(o *actors.Options) {
		o.Clock = func() (at, stamp time.Time) {
			at, stamp = r.log.Now()
			return at.Add(time.Duration(ahead.Load())), stamp
		}
	})
	t.Cleanup(r.stop)
	r.store(change.How{}, r.def)
	r.send(3)
	r.awaitInput(3)

	ahead.Store(int64(growth.KeysMoveFor))
	r.eventually("the keys have moved", func() bool { return r.node.SharedSettings().Course("bills").KeysMoved != nil })
	r.send(1201)
	r.eventually("the run does not regroup", func() bool { return !r.node.SharedSettings().Course("bills").Current.Regroups })
	r.send(1202, 1801)
	r.wantValues("counts", slices.Repeat([]float64{3, 2}, meterCount)...)
}
