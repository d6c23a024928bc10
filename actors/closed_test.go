package actors_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestIdlePipelinesCloseAnAwaitedTimeOnAllNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	h := harnessAt(s.T, s.Nodes["a"])
	keyed, revising := summing("keyed", "devices", "deviceId", minutes(1)), summing("revising", "devices", "site", minutes(1)+" GRACE Duration(hour, 1)")
	keyed.Query, keyed.Repair, revising.OnLate = strings.Replace(keyed.Query, "BY t", "BY t OVER deviceId", 1), windows.Day, "accept"
	defs := []pipeline.Definition{keyed, revising, summing("merged", "devices", "site", minutes(1)), summing("reader", "merged", "site", minutes(10))}
	h.store(change.How{}, defs...)
	closes := func(name string, wait windows.Tick) {
		t.Helper()
		end := windows.TickOf(time.Now()) - wait - pipeline.DefaultLate
		h.eventually("the windows of "+name+" close", func() bool {
			if err := h.node.AwaitClosed(t.Context(), name, end); err != nil {
				t.Fatal(err)
			}
			c, err := h.node.Closed(t.Context(), name)
			if err == nil && c.Due > windows.TickOf(time.Now())-wait {
				t.Fatalf("%s calls rows final that it can still revise: %+v", name, c)
			}
			return err == nil && c.Closed >= end
		})
	}
	closes("reader", 0)
	closes("merged", 0)
	closes("revising", windows.Hour)
	closes("keyed", 0)
	keyed.Query = strings.Replace(keyed.Query, "SUM", "MAX", 1)
	h.store(change.How{}, keyed)
	closes("keyed", 0)
	if _, err := h.node.Closed(t.Context(), "missing"); !errors.Is(err, catalog.ErrNoPipeline) || !h.node.Catalog.UsesRepairs() {
		t.Errorf("a missing pipeline gives %v, and the topic is claimed: %v", err, h.node.Catalog.UsesRepairs())
	}
}
