package actors_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// What is told of windows is what the result topics have, in one stage and in two, also after a
// restart.
func TestTimeOfPipelinesAgreesWithTheirRows(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	h.start()
	defer func() { h.stop() }()
	for name, by := range map[string]string{"one": "deviceId", "two": "site"} {
		d := pipelines.Definition{Name: name, Late: windows.Hour, Early: pipelines.DefaultEarly,
			Query: fmt.Sprintf("SELECT %s, COUNT(*) AS n INTO %s FROM tele TIMESTAMP BY t GROUP BY %[1]s, TumblingWindow(second, 10)", by, "rows_"+name)}
		if err := h.node.ApplyPipelines(t.Context(), device.Audit{}, d); err != nil {
			t.Fatal(err)
		}
		h.eventually(name, func() bool {
			s, _, err := h.node.Pipeline(t.Context(), name)
			return err == nil && s.State == "running"
		})
	}
	start := time.Now().UTC().Add(-time.Minute).Truncate(10 * time.Second)
	send := func(second int) {
		var records []map[string]any
		for i := range 20 {
			records = append(records, map[string]any{"deviceId": fmt.Sprintf("d%d", i), "site": i % 3, "t": start.Add(time.Duration(second) * time.Second).Format(time.RFC3339Nano)})
		}
		h.produce("tele", records...)
	}
	is := func(name string, end int, want pipelines.Window) {
		t.Helper()
		want.End = windows.TickOf(start.Add(time.Duration(end) * time.Second))
		want.Start = want.End - 10*windows.Second
		var last []pipelines.Window
		defer func() {
			if t.Failed() {
				t.Logf("%s has %+v, want %+v", name, last, want)
			}
		}()
		h.eventually(fmt.Sprintf("%s at %d", name, end), func() bool {
			at, err := h.node.Time(t.Context(), name)
			if err != nil || len(at.Steps) != 1 {
				return false
			}
			last = at.Steps[0].Windows
			for _, w := range last {
				if w == want {
					return true
				}
			}
			return false
		})
	}
	send(1)
	send(2)
	is("one", 10, pipelines.Window{Records: 40, Keys: 20})
	is("two", 10, pipelines.Window{Records: 40, Keys: -1})
	h.stop()
	h.start()
	is("one", 10, pipelines.Window{Records: 40, Keys: 20})
	send(15)
	is("one", 10, pipelines.Window{Records: 40, Keys: 20, Rows: 20, Closed: true})
	is("two", 10, pipelines.Window{Records: 40, Keys: 3, Rows: 3, Closed: true})
	h.rows("rows_one", 20)
	h.rows("rows_two", 3)
	if _, err := h.node.Time(t.Context(), "none"); !errors.Is(err, device.ErrNoObject) {
		t.Errorf("of no pipeline: %v", err)
	}

	// A trial that is watched gives the same rows, as they come.
	rows := 0
	d := pipelines.Definition{Name: "try", Late: windows.Hour, Early: pipelines.DefaultEarly, Query: "SELECT deviceId, COUNT(*) AS n INTO unwritten FROM tele TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 10)"}
	end, err := h.node.TryWatched(t.Context(), d, start, func(p *trial.Progress) error {
		rows += len(p.Result.Outputs["unwritten"])
		return nil
	})
	if err != nil || rows != 20 || end.Records != 60 || end.Rows != 20 || end.Cut != "" {
		t.Errorf("%d rows, %+v, %v", rows, end, err)
	}

	// A check says what applying would do.
	running := pipelines.Definition{Name: "one", Late: windows.Hour, Early: pipelines.DefaultEarly, Query: "SELECT deviceId, COUNT(*) AS n INTO rows_one FROM tele TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 10)"}
	c, err := h.node.Check(t.Context(), running)
	if err != nil || c.Err != nil || !c.KeepsWindows || fmt.Sprint(c.Sources, c.Into) != "[tele] [rows_one]" {
		t.Errorf("the same pipeline: %+v, %v", c, err)
	}
	running.Late++
	if c, err = h.node.Check(t.Context(), running); err != nil || c.Err != nil || c.KeepsWindows {
		t.Errorf("with another tolerance: %+v, %v", c, err)
	}
	if s, err := h.node.Pipelines(t.Context(), "one"); err != nil || s[0].Definition.Late != windows.Hour {
		t.Errorf("a check changed the pipeline: %+v, %v", s, err)
	}
}
