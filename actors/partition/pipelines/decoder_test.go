package pipelines

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/sql"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// unluckyDecoder decodes a payload's first byte as v, and runs away for 13.
type unluckyDecoder struct {
	unluckyEngine
	calls int
}

func (e *unluckyDecoder) Run(c *sql.UserCall, limit time.Duration) (windows.Value, time.Duration, error) {
	e.calls++
	v, took, err := e.unluckyEngine.Run(&sql.UserCall{Args: c.Args[0].Record().Fields[0].Value.Array()}, limit)
	return windows.RecordOf(&windows.Object{Fields: []windows.Field{{Name: "v", Value: v}}}), took, err
}

func TestADecoderThatRunsOutOfTimeSuspendsOnlyItsPipeline(t *testing.T) {
	engine := &unluckyDecoder{unluckyEngine: unluckyEngine{t: t}}
	r := newRig(t, Options{Source: "s", Functions: engine, SinglePartition: true}, 0)
	r.plans([]Definition{
		{Name: "a", Query: "SELECT GetArrayElement(bytes, 0) AS v INTO a FROM s", Early: DefaultEarly, Format: spec.Bytes},
		{Name: "p", Query: "SELECT v INTO p FROM s; SELECT v + v AS v INTO q FROM s", Early: DefaultEarly, Format: spec.Bytes, Decoder: "{}"},
	}, nil)
	if got := r.outcome("\x01"); !slices.Equal(got, []string{`a {"v":1}`, `p {"v":1}`, `q {"v":2}`}) || engine.calls != 1 {
		t.Fatalf("%q after %d calls", got, engine.calls)
	}
	if got := append(r.outcome("\x0d"), r.outcome("\x02")...); !slices.Equal(got, []string{`a {"v":13}`, `a {"v":2}`}) {
		t.Fatalf("after the runaway: %q", got)
	}
	r.rows = nil
	resume(r)
	all := strings.Join(r.rows, "\n")
	if len(r.rows) != 3 || !strings.Contains(all, "the decoder failed") || !strings.Contains(all, `q "d" {"v":4}`) || engine.runaways != 1 {
		t.Errorf("after resuming, with %d runaways:\n%s", engine.runaways, all)
	}
}

func TestAnEmptyMessageIsAProtobufMessageOfZeros(t *testing.T) {
	r := newRig(t, Options{Source: "s", Messages: true, SinglePartition: true}, 0)
	defs := []Definition{projection("c", spec.CSV), projection("j", spec.JSON), projection("p", spec.Protobuf)}
	defs[2].Proto = `syntax = "proto3"; message M { int32 v = 1; }`
	for i := range defs {
		defs[i].Messages = true
	}
	r.plans(defs, nil)
	if got := r.outcome(""); !slices.Equal(got, []string{"dead empty//0 ", `p {"v":0}`}) {
		t.Errorf("%q", got)
	}
}

func TestTheTagsOfTheLineProtocolAreNotMistakenForTheTwin(t *testing.T) {
	for format, want := range map[spec.Format]int{spec.JSON: 1, spec.Influx: 0} {
		d := Definition{Name: "p", Query: "SELECT tags.host INTO o FROM devices", Late: DefaultLate, Early: DefaultEarly, Key: "deviceId", Format: format}
		queries, err := Compile(&d, true)
		if err != nil {
			t.Fatal(err)
		}
		if got := Warnings(&d, queries); len(got) != want {
			t.Errorf("%s: %v, want %d warnings", format, got, want)
		}
	}
}
