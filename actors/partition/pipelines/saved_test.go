package pipelines

import (
	"bytes"
	"encoding/hex"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// TestSavedPipelineIsTheExampleOfTheFormatPage pins the bytes of
// docs/internals/formats/store.md in both directions, for both versions.
func TestSavedPipelineIsTheExampleOfTheFormatPage(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/formats/store.md")
	if err != nil {
		t.Fatal(err)
	}
	for version, guard := range map[string]windows.Guard{"": {}, " 2": {Wall: 22, Idle: 20}} {
		m := regexp.MustCompile("(?s)```hex pipeline" + version + "\n(.*?)```").FindSubmatch(page)
		if m == nil {
			t.Fatalf("the page has no example of version %q", version)
		}
		text := regexp.MustCompile(`(?m)#.*$`).ReplaceAllString(string(m[1]), "")
		example, err := hex.DecodeString(strings.Join(strings.Fields(text), ""))
		if err != nil {
			t.Fatal(err)
		}
		p := &pipeline{timeline: windows.NewTimeline(windows.Policy{}, windows.ByEvent)}
		if err := p.decode(example); err != nil {
			t.Fatal(err)
		}
		at := windows.Clocks{Arrival: 20, Newest: 17, Watermark: 15, Guard: guard}
		if p.from != 1000 || len(p.rewind.marks) != 1 || p.rewind.marks[0].offset != 1020 || p.rewind.marks[0].clocks != at || p.timeline.Clocks() != at {
			t.Errorf("from %d, marks %+v, clocks %+v", p.from, p.rewind.marks, p.timeline.Clocks())
		}
		if got := p.encode(nil); !bytes.Equal(got, example) {
			t.Errorf("encoded %x\nthe page has %x", got, example)
		}
		for n := range example {
			if err := p.decode(example[:n]); err == nil {
				t.Errorf("%d of %d bytes are accepted", n, len(example))
			}
		}
	}
}

func TestKeyOfAPipelineIsTheEndOfItsID(t *testing.T) {
	want := []byte{0, 2, 't', 0x00, 0x11, 0x22, 0x33, 0x44, 0x55, 0x66, 0xaa}
	if got := pipelineKeyOf('t', "temperature@00112233445566aa"); !bytes.Equal(got, want) {
		t.Errorf("key %x, want %x", got, want)
	}
}

// A pipeline that takes damaged state must say so, and not more.
func FuzzDecodePipeline(f *testing.F) {
	list := shapes()
	build := func(t testing.TB, name string) *pipeline {
		c := New(Options{SinglePartition: true, State: partitiontest.Memory{}}, 0)
		built, err := c.newPipelines(list[name], 0)
		if err != nil {
			t.Fatal(err)
		}
		return built[0]
	}
	for _, name := range []string{"tumbling", "keyed"} {
		p := build(f, name)
		p.timeline.Admit([]byte("k"), partitiontest.Base, partitiontest.Base)
		p.timeline.Admit([]byte("l"), partitiontest.Base+windows.Second, partitiontest.Base)
		p.rewind.mark(7, p.timeline.Clocks())
		f.Add(p.encode(nil), name == "keyed")
	}
	f.Fuzz(func(t *testing.T, b []byte, keyed bool) {
		name := "tumbling"
		if keyed {
			name = "keyed"
		}
		p := build(t, name)
		if p.decode(b) != nil {
			return
		}
		if again := p.encode(nil); build(t, name).decode(again) != nil {
			t.Errorf("%x decoded and encoded is %x, which is refused", b, again)
		}
	})
}
