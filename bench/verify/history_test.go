package verify

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestTheHistoryIsInOrder(t *testing.T) {
	h := history{dir: t.TempDir()}
	h.events = []event{
		{at: at(1), node: "n1", what: "is killed"}, {at: at(3), node: "n2", what: "has partition 1"},
		{at: at(4), node: "device-1", what: "twin at 1/7", detail: true},
	}
	log := strings.Join([]string{
		"time=" + at(2).Format(time.RFC3339Nano) + ` level=WARN msg="no word of a member" process=n1`,
		"time=" + at(2.5).Format(time.RFC3339Nano) + ` level=DEBUG msg=fetch`,
		"panic: or whatever else a process says",
	}, "\n")
	if err := os.WriteFile(filepath.Join(h.dir, "n2.log"), []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	last, err := h.write([]string{"n2"}, 2)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{`00:00:02.000  n2       WARN msg="no word of a member" process=n1`, "00:00:03.000  n2       has partition 1"}
	if len(last) != 2 || last[0] != want[0] || last[1] != want[1] {
		t.Errorf("%q", last)
	}
	file, err := os.ReadFile(filepath.Join(h.dir, historyFile))
	if err != nil || string(file) != "00:00:01.000  n1       is killed\n"+strings.Join(want, "\n")+"\n00:00:04.000  device-1 twin at 1/7\n" {
		t.Errorf("%v: %s", err, file)
	}
}
