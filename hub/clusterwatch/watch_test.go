package clusterwatch

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
)

// watched is the watch of node a, in a hub whose node b owns partitions 1 and 2.
type watched struct {
	t *testing.T
	actors.Outlook
	watch *Watch
	now   time.Time
	log   bytes.Buffer
}

func newWatched(t *testing.T) *watched {
	w := &watched{t: t, now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), Outlook: actors.Outlook{
		Self:       "a",
		Live:       []actors.Reach{{Process: "a-1", Node: "a", Member: true}, {Process: "b-1", Node: "b", Member: true}},
		Expected:   []settings.Process{{Name: "a-1", Node: "a"}, {Name: "b-1", Node: "b", Address: "10.0.0.2:7946"}},
		Partitions: []actors.PartitionOutlook{{Owner: "a-1"}, {Owner: "b-1"}, {Owner: "b-1"}},
	}}
	w.watch = New(slog.New(slog.NewTextHandler(&w.log, nil)))
	return w
}

// after lets time pass, and checks the components and the only line that was logged, if any.
func (w *watched) after(d time.Duration, components, logged string) {
	w.t.Helper()
	for end := w.now.Add(d); w.now.Before(end); w.now = w.now.Add(watchEvery) {
		w.watch.observe(&w.Outlook, w.now)
	}
	var got []string
	for _, c := range w.watch.Report().Components() {
		got = append(got, fmt.Sprintf("%s: %s", c.Name, c.Cause))
		if c.Critical != (c.Name == "log") || c.State == api.Available || c.Since.IsZero() {
			w.t.Errorf("component %+v", c)
		}
	}
	if strings.Join(got, " | ") != components {
		w.t.Errorf("components %q, want %q", got, components)
	}
	if lines := w.log.String(); !strings.Contains(lines, logged) || strings.Count(lines, "\n") != min(len(logged), 1) {
		w.t.Errorf("logged %q, want %q", lines, logged)
	}
	w.log.Reset()
}

func TestADeadNodeIsGoneUntilItReturns(t *testing.T) {
	w := newWatched(t)
	w.after(time.Second, "", `"node joined the hub" node=b`)
	w.Live[1].Member = false // its last reports are still heard through the log
	w.after(3*time.Second, "", "")
	w.Live = w.Live[:1]
	w.after(time.Hour, "node b: the node went down without being drained", "gemello node forget b")
	if absent := w.watch.Report().Absent(); len(absent) != 1 || absent[0].State != api.NodeGone || absent[0].Address != "10.0.0.2:7946" {
		t.Errorf("absent: %+v", absent)
	}
	w.Live = append(w.Live, actors.Reach{Process: "b-2", Node: "b", Member: true})
	w.after(time.Second, "", "again after a restart")
}

func TestACleanStopIsNoAlarm(t *testing.T) {
	w := newWatched(t)
	w.after(time.Second, "", "node joined")
	w.Live = w.Live[:1]
	w.after(goneAfter/2, "", "")
	w.Expected = w.Expected[:1]
	w.after(time.Minute, "", "node left the hub")
	if !w.watch.Report().HadOthers {
		t.Error("the node has forgotten that it had others")
	}
}

func TestANodeThatStartsWaitsToMeetTheOthers(t *testing.T) {
	w := newWatched(t)
	w.Live = w.Live[:1]
	w.after(cutOffAfter, "", "")
	w.after(time.Second, "node b: the node went down without being drained", "node went down")
	w.Expected = w.Expected[:1]
	w.after(time.Second, "", "node was removed from the cluster")
}

func TestTheWatchBlamesThePartThatIsBroken(t *testing.T) {
	w := newWatched(t)
	w.after(time.Second, "", "node joined")
	trouble := func(owner, trouble string) {
		w.Partitions[1] = actors.PartitionOutlook{Owner: owner, Trouble: trouble}
		w.Partitions[2] = w.Partitions[1]
	}
	trouble("", actors.PartitionNoOwner)
	w.after(time.Second, "", "") // a planned move
	trouble("b-1", "")
	w.after(time.Minute, "", "")

	w.Live[1].Member = false
	trouble("b-1", actors.PartitionUnreachable)
	const unreachable = "partitions: node b, the owner of partitions 1, 2, is unreachable"
	w.after(4*time.Second, unreachable, "partitions are unavailable")
	w.after(time.Minute, "node b: the node is running, but this node cannot reach it | "+unreachable, "this node cannot reach it")

	w.Live[1].Member, w.Live[1].NoLog = true, true
	trouble("", actors.PartitionNoOwner)
	w.after(time.Second, "node b: the node cannot reach the log | partitions: no owner for partitions 1, 2", "node cannot reach the log")
	trouble("a-1", "")
	w.after(time.Second, "node b: the node cannot reach the log", `available again" partitions="1, 2"`)

	w.LogSilent = true
	trouble("a-1", actors.PartitionNoLog)
	w.after(time.Minute, "log: the log is not responding | node b: that node cannot reach the log either", "the log is not responding")
	w.LogSilent = false
	trouble("a-1", "")
	w.after(time.Second, "node b: the node cannot reach the log", "the log is responding again")
}
