package hub

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// In a cluster, a node keeps the stores of a partition that it has handed over, and may get the
// partition back after retention has deleted the input that follows those stores. The test gives a
// single node such stores by putting back an old copy.
func TestStoresThatAreOlderThanTheRetentionAreRebuilt(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := newSourceTopic(t, 1)
	base := time.Now().UTC().Add(-5 * time.Minute).Truncate(10 * time.Second)
	send := func(seconds ...int) {
		for _, second := range seconds {
			s.send(fmt.Sprintf(`{"t":%q}`, base.Add(time.Duration(second)*time.Second).Format(time.RFC3339)))
		}
	}
	n := s.start()
	n.Must("PUT", "/pipelines/sums", `{"query":"SELECT COUNT(*) AS n INTO sums FROM tele TIMESTAMP BY t GROUP BY TumblingWindow(second, 10)","late":"1h"}`)
	n.Must("PUT", "/devices/early", "{}")
	send(1, 11)
	s.rows("sums", `{"n":1}`)
	n.Stop()
	stores, old := filepath.Join(s.data, "cores"), t.TempDir()
	must(os.CopyFS(old, os.DirFS(stores)))

	n = s.start()
	for i := range 6 { // some for each partition
		n.Must("PUT", fmt.Sprint("/devices/later-", i), "{}")
	}
	send(12, 21)
	s.rows("sums", `{"n":1}{"n":2}`)
	expired, err := s.log.ListEndOffsets(t.Context(), "gemello.device-log", "tele")
	must(err)
	send(31, 32, 41, 42, 43)
	s.rows("sums", `{"n":1}{"n":2}{"n":1}{"n":2}`)
	n.Stop()
	deleted, err := s.log.DeleteRecords(t.Context(), expired.Offsets())
	must(err)
	must(deleted.Error())
	must(os.RemoveAll(stores))
	must(os.CopyFS(stores, os.DirFS(old)))

	n = s.start()
	s.until(n, "/devices", `"early"`)
	s.until(n, "/devices", `"later-5"`)
	send(51)
	s.rows("sums", `{"n":1}{"n":2}{"n":1}{"n":2}{"n":3}`) // the open window has survived
}
