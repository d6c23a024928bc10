package hub

import (
	"os"
	"path/filepath"
	"testing"
)

// Retention deletes the journal entries that a quiet core wrote long ago. The core needs none of
// them, with its store or without.
func TestCoresRecoverAfterRetentionHasTrimmedTheJournal(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := newSourceTopic(t, 2)
	n := s.start()
	n.Must("PUT", "/pipelines/rows", `{"query":"SELECT n INTO rows FROM tele"}`)
	s.until(n, "/pipelines/rows", "running")
	want := ""
	for _, loseStores := range []bool{false, true} {
		n.Stop()
		ends, err := s.log.ListEndOffsets(t.Context(), "gemello.journal")
		if err != nil {
			t.Fatal(err)
		}
		if end, _ := ends.Lookup("gemello.journal", 0); end.Offset == 0 {
			t.Fatal("the journal is empty")
		}
		if _, err := s.log.DeleteRecords(t.Context(), ends.Offsets()); err != nil {
			t.Fatal(err)
		}
		if loseStores {
			stores := filepath.Join(s.data, "cores")
			if _, err := os.Stat(stores); err != nil {
				t.Fatal(err)
			}
			if err := os.RemoveAll(stores); err != nil {
				t.Fatal(err)
			}
		}
		n = s.start()
		s.until(n, "/devices", "[") // answers only when all cores of devices run
		s.send(`{"n":1}`)
		want += `{"n":1}`
		s.rows("rows", want)
	}
}
