package twinfeed

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// modelTable keeps twins as they are. The reader does not look into them.
type modelTable struct {
	twins       map[string]string
	enrichments []twinhistory.Enrichment
	from        int64
}

func (m *modelTable) Enriched() bool { return true }

func (m *modelTable) Reset(enrichments []twinhistory.Enrichment, from int64) error {
	*m = modelTable{map[string]string{}, enrichments, from}
	return nil
}

func (m *modelTable) Add(key, twin []byte) error {
	if _, known := m.twins[string(key)]; known {
		return nil
	}
	return m.Set(key, twin)
}

func (m *modelTable) Set(key, twin []byte) error {
	m.twins[string(key)] = string(twin)
	return nil
}

// at describes what a query would see at an offset.
func (m *modelTable) at(offset int64) view {
	v := view{twins: describe(m.twins)}
	if offset >= m.from && len(m.enrichments) > 0 {
		v.enrichment = m.enrichments[0].Value
	}
	return v
}

type view struct{ twins, enrichment string }

func describe(twins map[string]string) (text string) {
	for _, key := range slices.Sorted(maps.Keys(twins)) {
		if twins[key] != "" {
			text += key + "=" + twins[key] + " "
		}
	}
	return text
}

// story is a random history with what was true at each offset.
type story struct {
	truth    []view
	covered  []bool         // by a run
	heads    []head         // in the order of their commits
	first    map[int64]bool // offsets at which runs start
	effects  partition.Effects
	writer   twinhistory.Writer
	twins    map[string]string
	enriched []twinhistory.Enrichment
	walked   int
}

const storyKeys = 6

func newStory(r *rand.Rand, offsets int64) *story {
	s := &story{twins: map[string]string{}, first: map[int64]bool{}}
	w, e := &s.writer, &s.effects
	for at := range offsets {
		s.betweenRecords(r, at, at > offsets-3*storyKeys)
		v := view{twins: describe(s.twins)}
		if len(s.enriched) > 0 {
			v.enrichment = s.enriched[0].Value
		}
		s.truth, s.covered = append(s.truth, v), append(s.covered, w.Running())
		for range r.IntN(3) { // one record can change several twins
			key, twin := fmt.Sprint("k", r.IntN(storyKeys)), []string{"", fmt.Sprint(at)}[min(r.IntN(4), 1)]
			if w.Open != 0 {
				w.Copy(e, at+1, key, []byte(s.twins[key]))
			}
			if s.twins[key] = twin; w.Running() {
				w.Version(e, at+1, key, []byte(twin))
			}
		}
		if r.IntN(4) == 0 || at == offsets-1 {
			s.heads = append(s.heads, head{at + 1, w.State})
		}
	}
	return s
}

// betweenRecords starts and ends runs and snapshots. The story ends in a run with a complete snapshot.
func (s *story) betweenRecords(r *rand.Rand, at int64, ending bool) {
	w, e := &s.writer, &s.effects
	switch n := r.IntN(40); {
	case !w.Running() && (n < 8 || ending), w.Running() && w.Open == 0 && n < 3 && !ending:
		s.first[at], s.walked = !w.Running(), 0
		w.Begin(e, at, s.enriched, time.Unix(0, 0))
	case ending:
	case n == 8 && w.Running() && w.Open != w.Start:
		w.End(at)
	case n == 9 || n == 10:
		if s.enriched = []twinhistory.Enrichment{{Key: "e", Value: fmt.Sprint(r.IntN(3))}}; w.Running() {
			w.Enrich(e, at, s.enriched)
		}
	case n == 11:
		s.walked = 0 // a crash
	}
	if w.Open == 0 {
		return
	}
	if key := fmt.Sprint("k", s.walked); s.twins[key] != "" {
		w.Copy(e, at, key, []byte(s.twins[key]))
	}
	if s.walked++; s.walked == storyKeys {
		w.Complete(e, at)
	}
}

// want returns what a reader must find at an offset.
func (s *story) want(offset int64, needsTwins bool) view {
	switch {
	case s.covered[offset]:
		return s.truth[offset]
	case needsTwins:
		return view{twins: s.truth[offset+int64(slices.Index(s.covered[offset:], true))].twins}
	}
	return view{}
}

// write puts the story's records into a new topic, without the first ones, as after retention.
func (s *story) write(t *testing.T, log *eventlog.Log, topic string, deleted int) history {
	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: topic, Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	term, err := log.NewTerm(t.Context(), topic, eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()
	var rows []eventlog.Row
	for i := deleted; i < s.effects.Len(); i++ {
		o := s.effects.Output(i)
		rows = append(rows, eventlog.Row{Topic: topic, Key: o.Key, Value: o.Value})
	}
	for part := range slices.Chunk(rows, 150) { // the markers of transactions take offsets too
		if err := term.CommitParts(t.Context(), func() (next []eventlog.Row) { next, part = part, nil; return next }); err != nil {
			t.Fatal(err)
		}
	}
	return history{log: log, topic: topic}
}

// follow reads from an offset to the story's end, and learns of commits only when it has to wait.
func (s *story) follow(t *testing.T, h history, from int64, commits int, needsTwins bool) {
	table := &modelTable{}
	r := &reader{history: h, table: table, lost: func(uint64) { t.Error("the reader reports a loss") }, inexact: func(int64, int64) {}}
	defer r.close()
	for offset, until := from, int64(0); offset < int64(len(s.truth)); offset++ {
		for offset >= until {
			var err error
			if until, err = r.advance(t.Context(), offset, &s.heads[commits], needsTwins); err != nil {
				t.Fatal(err)
			}
			if until <= offset {
				commits++
			}
		}
		if got, want := table.at(offset), s.want(offset, needsTwins); got != want || offset >= s.heads[commits].offset {
			t.Fatalf("%s from offset %d, needs twins %t: offset %d has %q, want %q", h.topic, from, needsTwins, offset, got, want)
		}
	}
}

func TestReadersFindTheSameTwinsWhereverAndWheneverTheyStart(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{})
	seeds := uint64(5)
	if !soak.On() {
		seeds = 1
	}
	for seed := range seeds {
		r := rand.New(rand.NewPCG(seed, 1))
		s := newStory(r, 200)
		h := s.write(t, log, fmt.Sprint("seed-", seed), 0)
		for _, needsTwins := range []bool{true, false} {
			s.follow(t, h, 0, 0, needsTwins)
			s.follow(t, h, r.Int64N(200), 0, needsTwins)
			s.follow(t, h, r.Int64N(200), len(s.heads)-1, needsTwins)
		}
	}
}

func TestWhatRetentionLeavesIsCompleteFromTheOffsetThatIsReported(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	log, _ := logtest.Start(t, logtest.Options{})
	checked := 0
	for seed := range uint64(5) {
		s := newStory(rand.New(rand.NewPCG(seed, 2)), 200)
		last := &s.heads[len(s.heads)-1]
		for _, deleted := range []int{0, int(last.Start)} {
			h := s.write(t, log, fmt.Sprint("seed-", seed, "-", deleted), deleted)
			e, err := h.firstComplete(t.Context(), last)
			switch {
			case err != nil:
				t.Fatal(err)
			case (e == nil) != (deleted > 0 && last.Base == last.Start):
				t.Fatalf("%s: got %+v for %+v", h.topic, e, last)
			case e != nil && deleted == 0 && (!s.first[e.Position] || slices.Contains(s.covered[e.Position:], false)):
				t.Errorf("%s: offset %d is not the start of the last run", h.topic, e.Position)
			case e != nil:
				s.follow(t, h, e.Position, len(s.heads)-1, true)
				checked += min(deleted, 1)
			}
		}
	}
	if checked == 0 {
		t.Error("no story has a second snapshot in its last run")
	}
}
