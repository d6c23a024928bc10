package twins

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

func binaryTwin(t testing.TB, patch string) []byte {
	twin := device.NewTwin()
	if _, err := twin.Apply(&device.TwinChange{Body: []byte(patch)}, time.Unix(0, 0)); err != nil {
		t.Fatal(err)
	}
	b, err := twin.AppendBinary(nil)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestColumnsAreTheTwinsValues(t *testing.T) {
	twin := binaryTwin(t, `{"tags":{"Site":"a\"b","n":{"x":[1,2.5]}},"properties":{"desired":{"on":true}}}`)
	for path, want := range map[string]string{
		"tags.site":                     `"a\"b"`,
		"tags.n":                        `{"x":[1,2.5]}`,
		"tags.n.x.y":                    `null`,
		"tags.none":                     `null`,
		"properties.desired.on":         `true`,
		"properties.desired.$version":   `2`,
		"properties.desired.$version.x": `null`,
		"properties.reported.on":        `null`,
		"properties.desired.$metadata.on.$lastUpdatedVersion": `2`,
	} {
		table := New(Options{Paths: [][]string{strings.Split(path, ".")}})
		if err := table.Set([]byte("d"), twin); err != nil || string(table.text) != "["+want+"]" {
			t.Errorf("%s is %s, want %s: %v", path, table.text, want, err)
		}
	}
	var s Sender
	table := New(Options{Paths: [][]string{{}}})
	if err := table.Set([]byte("d\x00m"), twin); err != nil {
		t.Fatal(err)
	}
	if err := table.Find(&s, "d", "m", 0); err != nil || len(s.Columns[0].Record().Fields) != 2 {
		t.Errorf("the whole twin of the module is %s: %v", table.text, err)
	}
	if err := table.Find(&s, "d", "", 0); err != nil || !s.Columns[0].IsNull() {
		t.Errorf("the device has the twin of its module: %v", err)
	}
}

func TestEnrichmentsApplyFromTheirOffset(t *testing.T) {
	table := New(Options{Enriched: true})
	if err := table.Reset([]twinhistory.Enrichment{twinhistory.NewEnrichment("site", "$twin.tags.site")}, 10); err != nil {
		t.Fatal(err)
	}
	if err := table.Set([]byte("d"), binaryTwin(t, `{"tags":{"site":7}}`)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		device string
		offset int64
		want   string
	}{{"d", 9, ""}, {"d", 10, "7"}, {"other", 10, "$twin.tags.site"}} {
		var s Sender
		err := table.Find(&s, c.device, "", c.offset)
		if got, _ := s.Enrichment("SITE"); err != nil || got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestATableBeyondItsBudgetGivesTheSameValues(t *testing.T) {
	budget, scratch := windows.NewBudget(1), partitiontest.MemoryScratch{Memory: partitiontest.Memory{}}
	table := New(Options{Paths: [][]string{{"tags", "v"}}, Budget: budget, Scratch: scratch, Prefix: []byte("p")})
	r, model, padding := rand.New(rand.NewPCG(1, 2)), map[string]string{}, strings.Repeat("x", 3000)
	for i := range 3000 {
		key, value := fmt.Sprint("d", r.IntN(600)), fmt.Sprint(r.IntN(i+1), padding)
		var err error
		switch twin := binaryTwin(t, `{"tags":{"v":"`+value+`"}}`); r.IntN(6) {
		case 0:
			err = table.Set([]byte(key), nil)
			delete(model, key)
		case 1:
			if err = table.Add([]byte(key), twin); model[key] == "" {
				model[key] = value
			}
		default:
			err, model[key] = table.Set([]byte(key), twin), value
		}
		var s Sender
		if key = fmt.Sprint("d", r.IntN(600)); err == nil {
			err = table.Find(&s, key, "", 0)
		}
		if err != nil || s.Columns[0].Str() != model[key] {
			t.Fatalf("step %d: %s has the wrong value: %v", i, key, err)
		}
	}
	if bytes, spilled := table.Size(); !spilled || bytes > 3*leastBytes {
		t.Errorf("the table takes %d bytes; spilled: %t", bytes, spilled)
	}
	if err := table.Reset(nil, 0); err != nil || budget.Used() != 0 || len(scratch.Memory) > 0 {
		t.Errorf("%d bytes and %d keys are left: %v", budget.Used(), len(scratch.Memory), err)
	}
}

func TestVersionsOfOneTwinTakeNoMoreMemory(t *testing.T) {
	table := New(Options{Paths: [][]string{{"tags", "v"}}})
	for i := range 1000 {
		if err := table.Set([]byte("d"), binaryTwin(t, fmt.Sprintf(`{"tags":{"v":%d}}`, i))); err != nil {
			t.Fatal(err)
		}
	}
	if bytes, _ := table.Size(); bytes > 1024 || len(table.rows) != 1 {
		t.Errorf("one twin takes %d bytes in %d rows", bytes, len(table.rows))
	}
}
