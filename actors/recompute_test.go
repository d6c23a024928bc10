package actors_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// billing joins prices before and after a shuffle, and keeps state by the partition key and across keys.
const billing = `
	WITH priced AS (SELECT m.deviceId, p.price FROM meters m TIMESTAMP BY t JOIN prices p ON m.site = p.site),
	counted AS (SELECT site, COUNT(*) AS n FROM meters TIMESTAMP BY t GROUP BY site, Tumbling(second, 10))
	SELECT SUM(price) AS v INTO total FROM priced GROUP BY SessionWindow(minute, 5, 60)
	SELECT deviceId, SUM(price) AS v INTO sessions FROM priced GROUP BY deviceId, SessionWindow(minute, 5, 60)
	SELECT deviceId, COUNT(*) AS v INTO expensive FROM priced WHERE price > 1 GROUP BY deviceId, Tumbling(minute, 10)
	SELECT deviceId, LAG(price, 3, 0) OVER (PARTITION BY deviceId LIMIT DURATION(minute, 5)) AS v INTO lagged FROM priced
	SELECT SUM(c.n * p.price) AS v INTO chained FROM counted c JOIN prices p ON c.site = p.site GROUP BY Tumbling(minute, 10)
	SELECT n AS v INTO seen FROM counted`

const meterCount = 8

// billingRig has a pipeline whose open state has two records of each meter at the price 1, and two at 100.
type billingRig struct {
	*harness
	def  pipeline.Definition
	base time.Time
}

func newBillingRig(t *testing.T, query string, partitions int32) *billingRig {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r := &billingRig{harness: newHarness(t), def: pipeline.Default(), base: time.Now().UTC().Truncate(time.Hour).Add(-time.Hour)}
	r.check(r.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "meters", Partitions: partitions}))
	r.start()
	t.Cleanup(r.stop)
	r.def.Name, r.def.Query, r.def.Late, r.def.Early = "bills", query, windows.Day, windows.Day
	r.def.References = pipeline.ReferencesOf(pipeline.Reference{Name: "prices", Loaded: true, Rows: `{"site":"x","price":1}` + "\n"})
	r.send(1)
	r.eventually("the pipeline is applied", func() bool { return r.node.ApplyPipelines(t.Context(), device.Audit{}, r.def) == nil })
	r.def.References = r.def.References.Declared()
	// Watermarks cross a shuffle once per slice. So the stage that merges the 10-minute window stays at
	// second 1, while the stage before it goes on to join the first count.
	r.status("bills", "has a watermark in every stage", func(s *streams.Status) bool {
		return s.State == "running" && !slices.ContainsFunc(s.Partitions, func(p streams.Partition) bool {
			return p.Figures.Watermark <= windows.TickOf(r.base)
		})
	})
	r.send(25)
	r.rows("seen", 1)
	r.caughtUp("bills")
	r.eventually("all partitions have switched", func() bool {
		confirmed, err := r.node.SetReference(t.Context(), device.Audit{}, "bills", "prices", "", `{"site":"x","price":100}`+"\n")
		return err == nil && confirmed
	})
	r.send(27, 45)
	r.rows("seen", 2)
	r.caughtUp("bills")
	return r
}

func (r *billingRig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *billingRig) send(seconds ...time.Duration) {
	var rows []map[string]any
	for _, s := range seconds {
		for i := range meterCount {
			rows = append(rows, map[string]any{"deviceId": fmt.Sprint("d", i), "site": "x", "t": r.base.Add(s * time.Second)})
		}
	}
	r.produce("meters", rows...)
}

func (r *billingRig) edit() {
	r.def.Late += windows.Second
	r.store(change.How{}, r.def)
}

func (r *billingRig) awaitSwitch() streams.Status {
	return r.status("bills", "has switched", func(s *streams.Status) bool { return s.Handover != nil && s.State == "running" })
}

func TestStateIsRecomputedWithTheReferenceDataOfItsTime(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		partitions int32
		change     func(*billingRig)
	}{
		"an edit":           {2, (*billingRig).edit},
		"a third partition": {2, func(r *billingRig) { r.check(r.log.GrowTopic(r.t.Context(), "meters", 3)) }},
		"a second partition while the hub is down, and a lost store": {1, func(r *billingRig) {
			r.stop()
			r.check(r.log.GrowTopic(r.t.Context(), "meters", 2))
			r.start()
			r.awaitSwitch()
			r.stop()
			r.check(os.RemoveAll(filepath.Join(r.dir, "cores")))
			r.start()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newBillingRig(t, billing, c.partitions)
			c.change(r)
			if s := r.awaitSwitch(); slices.ContainsFunc(s.Remarks(), func(text string) bool { return strings.Contains(text, "recomputed") }) {
				t.Errorf("remarks: %q", s.Remarks())
			}
			r.send(47, 3000)
			for topic, want := range map[string][]float64{
				"total":     {302 * meterCount},
				"sessions":  slices.Repeat([]float64{302}, meterCount),
				"expensive": slices.Repeat([]float64{3}, meterCount),
				"lagged":    slices.Repeat([]float64{0, 0, 0, 1, 1}, meterCount),
				"chained":   {401 * meterCount},
			} {
				var got []float64
				for _, row := range r.rows(topic, len(want)) {
					got = append(got, row["v"].(float64))
				}
				slices.Sort(got)
				if slices.Sort(want); !slices.Equal(got, want) {
					t.Errorf("%s: got %v, want %v", topic, got, want)
				}
			}
		})
	}
}

func TestTheStatusSaysThatRecordsForARecomputationAreGone(t *testing.T) {
	t.Parallel()
	r := newBillingRig(t, billing, 1)
	r.expire()
	if refusal, err := r.node.CheckGrowth(t.Context(), "meters", 1); !strings.Contains(refusal, "would split") {
		t.Errorf("the check says %q, %v", refusal, err)
	}
	r.check(r.log.GrowTopic(t.Context(), "meters", 2))
	s := r.awaitSwitch()
	if remarks := strings.Join(s.Remarks(), "\n"); !strings.Contains(remarks, "topic meters has gained partitions, and the pipeline keeps its state") {
		t.Errorf("remarks: %s", remarks)
	}
	r.send(47, 3000)
	r.eventually("the rows of both partitions add up", func() bool {
		var sum float64
		for _, row := range r.committedRows("total") {
			sum += row["v"].(float64)
		}
		return sum == 302*meterCount
	})
}

// The cores that join the prices keep no state here, so only the session behind the shuffle needs
// the earlier prices.
func TestAnEditKeepsTheReferenceDataOfStateBehindAShuffle(t *testing.T) {
	t.Parallel()
	r := newBillingRig(t, `
		SELECT SUM(p.price) AS v INTO total FROM meters m TIMESTAMP BY t JOIN prices p ON m.site = p.site GROUP BY SessionWindow(minute, 5, 60)
		SELECT COUNT(*) AS v INTO seen FROM meters TIMESTAMP BY t GROUP BY site, Tumbling(second, 10)`, 2)
	r.edit()
	r.awaitSwitch()
	r.send(47, 3000)
	if got, want := r.rows("total", 1)[0]["v"], float64(302*meterCount); got != want {
		t.Errorf("the session's sum is %v, want %v", got, want)
	}
}
