package references

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/persistence/schemas"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
)

// rig is a store over an embedded log, and the hub that its keeper sees.
type rig struct {
	*keeper
	t        *testing.T
	now      time.Time
	declared map[string]pipeline.Reference
	needed   map[string]uint64
}

func (r *rig) Leads() bool                                       { return true }
func (r *rig) Declared() (map[string]pipeline.Reference, error)  { return r.declared, nil }
func (r *rig) Needed(context.Context) (map[string]uint64, error) { return r.needed, nil }

func (r *rig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func newRig(t *testing.T) *rig {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r := &rig{t: t, now: time.UnixMilli(1_700_000_000_000), declared: map[string]pipeline.Reference{"p/r": {}}, needed: map[string]uint64{}}
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	r.check(log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "settings", Partitions: 1, Compacted: true}))
	s, err := settings.Open(t.Context(), log, "settings")
	r.check(err)
	reader, err := log.NewReader(eventlog.ReaderOptions{})
	r.check(err)
	done := make(chan error)
	go func() { done <- s.Follow(t.Context(), reader) }()
	t.Cleanup(func() {
		r.check(<-done)
		reader.Close()
	})
	r.keeper = New(Options{Settings: s, Log: log, Now: func() time.Time { return r.now }, Logger: slog.New(slog.DiscardHandler)}).newKeeper(r)
	return r
}

// after lets time pass and the keeper work.
func (r *rig) after(d time.Duration) {
	r.t.Helper()
	r.now = r.now.Add(d)
	r.check(r.step(r.t.Context()))
}

func (r *rig) expect(number int, want pipeline.Rows) {
	r.t.Helper()
	v := r.Newest("p/r")
	if v == nil {
		r.t.Fatal("there is no version")
	}
	if got, err := r.Rows(v); err != nil || v.Number != number || got != want {
		r.t.Fatalf("version %d has %.100q, %v; want version %d with %.100q", v.Number, got, err, number, want)
	}
}

func (r *rig) stored(prefix string) int {
	values, _ := r.o.Settings.WithPrefix(prefix)
	return len(values)
}

func randomRows(n int) (rows []string) {
	rnd := rand.New(rand.NewPCG(1, 1))
	for i := range n {
		rows = append(rows, fmt.Sprintf(`{"id":%d,"a":"%x%x%x%x"}`+"\n", i, rnd.Uint64(), rnd.Uint64(), rnd.Uint64(), rnd.Uint64()))
	}
	return rows
}

func TestAChangedRowChangesFewChunks(t *testing.T) {
	rows := randomRows(20_000)
	before := pipeline.Rows(strings.Join(rows, "")).Chunks()
	text := strings.Join(slices.Insert(rows, 7, "{}\n"), "")
	after := pipeline.Rows(text).Chunks()
	if strings.Join(after, "") != text || len(after) < 5 {
		t.Fatalf("%d chunks do not give the rows", len(after))
	}
	if changed := slices.DeleteFunc(after, func(c string) bool { return slices.Contains(before, c) }); len(changed) != 1 {
		t.Errorf("%d chunks have changed", len(changed))
	}
}

func TestVersionsAreStoredUntilNobodyNeedsThem(t *testing.T) {
	r := newRig(t)
	put := func(u Upload) error { u.Key = "p/r"; return r.Put(t.Context(), nil, u) }
	const small = "{\"id\":1}\n"
	r.check(put(Upload{Rows: small, File: `C:\data\sites.csv`}))
	first := r.Newest("p/r").ID
	page, err := os.ReadFile("../../docs/internals/formats/references.md")
	r.check(err)
	if value := r.o.Settings.Get("reference/p/r/1700000000000"); len(value) == 0 || !strings.Contains(string(page), string(value)) {
		t.Errorf("the page of the format lacks %s", value)
	}

	large := pipeline.Rows(strings.Join(randomRows(30_000), "")) // for several transactions
	r.check(put(Upload{Rows: large, Configured: true}))
	r.check(put(Upload{Rows: large}))
	r.expect(2, large)
	r.check(put(Upload{Rows: ""}))
	r.check(put(Upload{Rows: large, Configured: true})) // as at a restart
	r.expect(3, "")
	r.budget = 1 << 20
	if err := put(Upload{Rows: "{}\n"}); !errors.Is(err, ErrFull) {
		t.Errorf("beyond the budget: %v", err)
	}

	r.needed["p/r"] = first
	r.after(time.Hour)
	r.after(time.Hour)
	if table, err := r.Load(t.Context(), "p/r", first); err != nil || table == nil || table.Text() != small {
		t.Fatalf("a version that is needed: %v, %v", table, err)
	}
	r.needed["p/r"] = r.Newest("p/r").ID
	r.after(collectEvery)
	if table, err := r.Load(t.Context(), "p/r", first); table != nil || err != nil || r.stored("reference") != 1 {
		t.Fatalf("%d settings are left; %v", r.stored("reference"), err)
	}
	r.declared, r.needed = nil, nil
	if r.after(collectEvery); r.stored("reference") != 1 {
		t.Fatal("the data was deleted together with its pipeline")
	}
	if r.after(unusedFor); r.stored("reference") != 0 {
		t.Fatal("the data outlives its pipeline")
	}
}

func TestATopicBecomesVersions(t *testing.T) {
	r := newRig(t)
	r.declared["p/r"] = pipeline.Reference{Topic: "sites"}
	if r.after(time.Second); r.Newest("p/r") != nil || r.Problem("p/r") != "the topic sites does not exist" {
		t.Fatal(r.Problem("p/r"))
	}
	r.check(r.o.Log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "sites", Partitions: 2, Compacted: true}))
	appender, err := r.o.Log.NewAppender(eventlog.AppenderOptions{})
	r.check(err)
	defer appender.Close()
	write := func(key string, value []byte) {
		done := make(chan error)
		appender.Append(t.Context(), &eventlog.Record{Topic: "sites", Key: []byte(key), Value: value}, func(_ *eventlog.Record, err error) { done <- err })
		r.check(<-done)
	}
	write("b", []byte(`{"n": 1}`))
	write("a", []byte(`{"n": 2}`))
	write("b", []byte(`{"n": 3}`))
	r.after(time.Second)
	r.expect(1, "{\"n\":2}\n{\"n\":3}\n")
	write("a", nil)
	write("b", []byte("broken"))
	r.after(time.Millisecond)
	r.expect(1, "{\"n\":2}\n{\"n\":3}\n") // changes are collected for a while
	r.after(2 * time.Second)
	if r.expect(2, "{\"n\":3}\n"); !strings.Contains(r.Problem("p/r"), "the row is not valid JSON") {
		t.Error(r.Problem("p/r"))
	}
	r.keeper = r.newKeeper(r) // another node takes over
	r.after(time.Minute)
	r.expect(2, "{\"n\":3}\n")
}

func TestATopicWaitsForALaggingRegistry(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	known := map[uint32]*payload.Schema{}
	r.o.Schemas = func(context.Context, string) payload.Schemas {
		return func(id uint32) (*payload.Schema, error) { return known[id], nil }
	}
	r.check(r.o.Log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "sims", Partitions: 1}))
	appender, err := r.o.Log.NewAppender(eventlog.AppenderOptions{})
	r.check(err)
	defer appender.Close()
	for id := range byte(2) { // the second schema never appears
		done := make(chan error)
		appender.Append(t.Context(), &eventlog.Record{Topic: "sims", Key: []byte{id}, Value: []byte{0, 0, 0, 0, id, 2, 7}}, func(_ *eventlog.Record, err error) { done <- err })
		r.check(<-done)
	}
	r.declared["p/r"] = pipeline.Reference{Topic: "sims", Registry: "registry"}
	r.after(time.Second)
	known[0] = payload.NewSchema(payload.SchemaText{Text: `{"type":"record","name":"R","fields":[{"name":"n","type":{"type":"bytes","logicalType":"decimal","precision":19}}]}`})
	r.after(schemas.MaxLag)
	r.expect(1, "{\"n\":7}\n")
}
