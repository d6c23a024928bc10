package actors_test

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
)

// fakeReaders remembers whom it met, and answers with its own.
type fakeReaders struct {
	own []ingest.EventReader
	met chan ingest.EventReader
}

func (f fakeReaders) EventReaders() []ingest.EventReader { return f.own }

func (f fakeReaders) MeetEventReaders(others []ingest.EventReader) []ingest.EventReader {
	for _, o := range others {
		f.met <- o
	}
	return f.own
}

func TestProcessesTellEachOtherWhoReadsEvents(t *testing.T) {
	t.Parallel()
	readers := func(r ingest.EventReader) fakeReaders {
		return fakeReaders{[]ingest.EventReader{r}, make(chan ingest.EventReader, 1000)}
	}
	a, b := readers(ingest.EventReader{Group: "a", Partition: 1, Epoch: 4, Since: 5, ID: 6}), readers(ingest.EventReader{Group: "b", Epoch: -1})
	s := hubtest.NewCluster(t, "a")
	first := s.Nodes["a"]
	first.ShareReaders(a)
	if got := first.ShowReaders(t.Context(), a.own); got != nil {
		t.Errorf("a process alone heard of %v", got)
	}
	second := s.Start("b", t.TempDir())
	second.ShareReaders(b)
	hubtest.Eventually(t, "an answer", func() bool { return slices.Equal(first.ShowReaders(t.Context(), a.own), b.own) })
	if got := <-b.met; got != a.own[0] {
		t.Errorf("shown %+v, met %+v", a.own[0], got)
	}

	// A link that was broken may have swallowed some, so each tells all of its readers.
	for len(a.met) > 0 {
		<-a.met
	}
	for _, m := range second.Members() {
		if !m.Self {
			second.Linked(m.Process, true)
		}
	}
	if got := <-a.met; got != b.own[0] {
		t.Errorf("%+v is told when there is a link", got)
	}
}
