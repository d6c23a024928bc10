package actors

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"testing"

	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/persistence/recovery"
)

func TestAReportHasTheBytesOfItsPage(t *testing.T) {
	page, err := os.ReadFile("../docs/internals/formats/reports.md")
	if err != nil {
		t.Fatal(err)
	}
	block := func(kind string) []byte {
		return bytes.TrimSpace(regexp.MustCompile("(?s)```" + kind + "(.*?)```").FindSubmatch(page)[1])
	}
	value, err := hex.DecodeString(string(regexp.MustCompile(`#.*|\s`).ReplaceAll(block("hex"), nil)))
	if err != nil {
		t.Fatal(err)
	}
	want := placement.Report{Process: "a-1", Node: "a", Weight: 1, Aside: true, Reaches: []string{"b-1", "c-1"}, Next: []int32{2, 5}}
	text, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	r := recovery.ReportRecord("hub", "a-1", text)
	if r.Topic != "hub.checkpoints" || string(r.Key) != "hub.reports" || !bytes.Equal(r.Value, value) {
		t.Errorf("topic %s, key %s, value %x", r.Topic, r.Key, r.Value)
	}
	if h := r.Headers[0]; h.Key != "report.1" || !bytes.Equal(h.Value, block("json")) {
		t.Errorf("header %s: %s", h.Key, h.Value)
	}
	var got placement.Report
	if err := json.Unmarshal(recovery.ReportOf(r), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("read back %+v, %v", got, err)
	}
	// Nodes that know no reports log an error for a record that is no checkpoint.
	if c, err := recovery.DecodeCheckpoint(r.Value); err != nil || c.Core != "hub.reports" {
		t.Errorf("as a checkpoint: %+v, %v", c, err)
	}
}
