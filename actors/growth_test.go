package actors_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

// grow adds partitions to the source, and waits until the pipeline reads them.
func (r *billingRig) grow(partitions int32) streams.Status {
	r.check(r.log.GrowTopic(r.t.Context(), "meters", partitions))
	r.node.Reconcile(r.t.Context())
	return r.status("bills", "reads the new partitions", func(s *streams.Status) bool {
		return s.State == "running" && slices.ContainsFunc(s.Partitions, func(p streams.Partition) bool { return !p.Merges && p.Partition == partitions-1 })
	})
}

func (r *billingRig) loseStores() {
	r.stop()
	r.check(os.RemoveAll(filepath.Join(r.dir, "cores")))
	r.start()
}

func TestAQueryForOnePartitionKeepsItsWindowsWhenItsSourceGrows(t *testing.T) {
	const warning = "runs on each partition separately"
	newRig := func(t *testing.T) *billingRig {
		r := newMeterRig(t, "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t OVER site GROUP BY site, Tumbling(minute, 10)", 1)
		r.def.OnLate = "accept"
		r.store(change.How{Restart: true, FromStart: true}, r.def)
		r.eventually("the run has begun", func() bool { return r.node.SharedSettings().Course("bills").Current.Begun })
		return r
	}
	t.Run("while the hub is down, without input", func(t *testing.T) {
		r := newRig(t)
		r.expire()
		r.stop()
		r.check(r.log.GrowTopic(t.Context(), "meters", 2))
		r.start()
		r.awaitRunning("bills")
		r.store(change.How{}, r.def) // as a configuration file does
		r.send(3, 601)
		if rows := r.rows("counts", 2); rows[0]["v"].(float64)+rows[1]["v"].(float64) != 3*meterCount {
			t.Errorf("the rows of the two partitions are %v", rows)
		}
	})
	t.Run("until an edit merges the partitions", func(t *testing.T) {
		r := newRig(t)
		if s := r.grow(2); !strings.Contains(fmt.Sprint(s.Remarks()), warning) {
			t.Errorf("remarks: %q", s.Remarks())
		}
		r.send(3)
		r.def.OnLate = "adjust"
		r.def.Query = "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY deviceId, Tumbling(minute, 10)"
		r.store(change.How{}, r.def)
		r.awaitSwitch()
		r.send(601)
		r.wantValues("counts", slices.Repeat([]float64{3}, meterCount)...)
	})
}

func TestANewPartitionDoesNotReopenAWrittenWindow(t *testing.T) {
	for window, second := range map[string]float64{
		"Tumbling(minute, 10)":                          2,
		"Hopping(minute, 20, 10)":                       4,
		"Tumbling(minute, 10) HOLD Duration(minute, 5)": 2,
	} {
		t.Run(window, func(t *testing.T) {
			query := "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY deviceId, " + window + "\n"
			r := newMeterRig(t, query+strings.Replace(query, "counts", "sharing", 1), 2) // two queries can share a timeline
			r.send(601)
			r.rows("counts", meterCount)
			r.check(r.log.GrowTopic(t.Context(), "meters", 3))
			r.send(3) // out of order, so it counts for the second 601
			r.node.Reconcile(t.Context())
			r.awaitInput(3)
			r.loseStores()
			r.send(1201)
			r.wantValues("counts", slices.Repeat([]float64{2, second}, meterCount)...)
		})
	}
}

// awaitInput waits until the pipeline has read all records of a number of partitions.
func (r *billingRig) awaitInput(partitions int) {
	ranges, err := r.log.Offsets(r.t.Context(), "meters")
	r.check(err)
	r.status("bills", "has read its input", func(s *streams.Status) bool {
		read := slices.DeleteFunc(slices.Clone(s.Partitions), func(p streams.Partition) bool { return p.Merges || p.Position < ranges[p.Partition].High })
		return s.State == "running" && len(read) == partitions
	})
}

func TestTheStatusSaysThatAMovedKeyCanReopenAWindow(t *testing.T) {
	for name, c := range map[string]struct {
		over       string
		partitions int32
		warns      bool
	}{
		"keys have their own watermarks":       {"OVER deviceId", 4, true},
		"keys move to a partition that trails": {"", 3, true},
		"keys move only to new partitions":     {"", 4, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newMeterRig(t, "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t "+c.over+" GROUP BY deviceId, Tumbling(minute, 10)", 2)
			r.produce("meters", map[string]any{"deviceId": "d0", "t": r.base.Add(11 * time.Minute)})
			r.eventually("a window is written", func() bool { return len(r.committedRows("counts")) > 0 })
			if s := r.grow(c.partitions); strings.Contains(fmt.Sprint(s.Remarks()), "second row") != c.warns {
				t.Errorf("remarks: %q", s.Remarks())
			}
		})
	}
}

func TestAnActorBehindAShuffleKeepsItsStateWhileAnEditWaits(t *testing.T) {
	const counted = "WITH counted AS (SELECT site, COUNT(*) AS n FROM meters TIMESTAMP BY t GROUP BY site, Tumbling(minute, 10) HOLD Duration(minute, 5)) "
	r := newMeterRig(t, counted+"SELECT n INTO unused FROM counted", 2)
	r.def.Query = counted + "SELECT v INTO sums FROM actor.f(counted PARTITION BY site)"
	r.def.Functions = pipeline.FunctionsOf(map[string]string{"f": "function onMessage(self, row) { self.state.v = (self.state.v ?? 0) + row.n; self.emit(self.state) }"})
	r.store(change.How{Restart: true, FromStart: true}, r.def)
	r.send(601)
	r.wantValues("sums", 2*meterCount)
	r.expire()
	r.def.Query = strings.Replace(r.def.Query, "COUNT(*)", "100 * COUNT(*)", 1)
	r.store(change.How{}, r.def)
	r.eventually("the edit waits", func() bool { return r.node.SharedSettings().Course("bills").Current.Expired != "" })
	r.send(602)
	r.send(1201, 1801)
	r.wantValues("sums", 2*meterCount, 4*meterCount, 104*meterCount)
}

func TestAnEditThatBeginsToGroupByTheKeyMergesMovedKeys(t *testing.T) {
	r := newMeterRig(t, "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY site, Tumbling(minute, 10)", 2)
	r.grow(3)
	r.send(3)
	r.def.Query = strings.Replace(r.def.Query, "site", "deviceId", 1)
	r.store(change.How{}, r.def)
	r.awaitSwitch()
	r.send(601)
	r.wantValues("counts", slices.Repeat([]float64{3}, meterCount)...)
}

// Meters tend to report exactly at the end of a window, which leaves that window open.
func TestAWindowThatEndsAtTheWatermarkFollowsAGrowingSource(t *testing.T) {
	r := newMeterRig(t, `SELECT INCREASE(DATEPART(minute, CAST(t AS datetime))) AS v INTO used FROM meters TIMESTAMP BY t
		GROUP BY deviceId, Tumbling(minute, 10) HOLD Duration(minute, 15)`, 1)
	r.produce("meters", map[string]any{"deviceId": "d0", "t": r.base.Add(10 * time.Minute)})
	r.awaitInput(1)
	r.grow(2)
	r.send(600, 1200, 1201)
	r.wantValues("used", slices.Repeat([]float64{10, 10}, meterCount)...)
}

// holdSettings makes all other changes of the settings wait until release is called.
func (h *harness) holdSettings() (release func()) {
	held, released, done := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		done <- h.node.SharedSettings().Transact(h.t.Context(), func(map[string][]byte) ([]settings.Entry, error) {
			close(held)
			<-released
			return nil, context.Canceled
		})
	}()
	select {
	case <-held:
	case err := <-done:
		h.t.Fatal(err)
	}
	return sync.OnceFunc(func() {
		close(released)
		if err := <-done; !errors.Is(err, context.Canceled) {
			h.t.Errorf("the held change has ended with %v", err)
		}
	})
}

func TestAPipelineIsStartingUntilAllOfItsSourcesRun(t *testing.T) {
	r := newMeterRig(t, "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY site, Tumbling(minute, 10)", 2)
	release := r.holdSettings() // the source cannot start again before its growth is in the settings
	defer release()
	r.check(r.log.GrowTopic(t.Context(), "meters", 3))
	s := r.status("bills", "has only its shuffle topic", func(s *streams.Status) bool {
		return !slices.ContainsFunc(s.Partitions, func(p streams.Partition) bool { return !p.Merges })
	})
	if s.State != "starting" {
		t.Errorf("a pipeline that reads nothing is %s", s.State)
	}
	release()
	r.send(3, 601)
	r.wantValues("counts", 3*meterCount)
}

// hideCheckpoints leaves a transaction open on both partitions of the checkpoints, as a killed node does.
func (r *billingRig) hideCheckpoints() (abort func()) {
	begin := func() *eventlog.Term {
		term, err := r.log.NewTerm(r.t.Context(), "killed", eventlog.TermOptions{MaxBytes: 2, Timeout: time.Minute})
		r.check(err)
		return term
	}
	term, rows := begin(), int32(0)
	err := term.CommitParts(r.t.Context(), func() []eventlog.Row {
		rows++
		if rows > 6 { // each row fills a batch, so the first rows are in the log
			term.Close()
			return nil
		}
		return []eventlog.Row{{Topic: eventlog.NamesOf("hub").Checkpoints, Partition: rows % 2, Key: []byte("another core")}}
	})
	if !errors.Is(err, eventlog.ErrClosed) {
		r.t.Fatalf("the transaction has ended with %v", err)
	}
	return func() { begin().Close() }
}

func TestAGrowthWaitsForCheckpointsBehindAnOpenTransaction(t *testing.T) {
	r := newMeterRig(t, "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY deviceId, Tumbling(minute, 10)", 1)
	abort := r.hideCheckpoints()
	r.send(601)
	r.rows("counts", meterCount)

	r.check(r.log.GrowTopic(t.Context(), "meters", 2))
	r.node.Reconcile(t.Context())
	if s := r.status("bills", "has a status", func(*streams.Status) bool { return true }); s.State != "starting" {
		t.Errorf("the pipeline is %s while its checkpoint is hidden", s.State)
	}
	abort()
	r.node.Reconcile(t.Context())

	r.send(3) // out of order, so it counts for the second 601
	r.awaitInput(2)
	r.send(1201)
	r.wantValues("counts", slices.Repeat([]float64{2}, 2*meterCount)...)
}
