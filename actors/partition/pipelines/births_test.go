package pipelines

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	sp "github.com/gemello/gemello/sql/payload/sparkplug/sparkplugtest"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// birthRig is a rig with a topic of births.
type birthRig struct {
	*rig
	stored map[string][]byte
	out    []string
}

func newBirthRig(t *testing.T) *birthRig {
	r := &birthRig{stored: map[string][]byte{}}
	load := func() (map[string][]byte, error) { return maps.Clone(r.stored), nil }
	r.rig = newRig(t, Options{Source: "s", SinglePartition: true, Births: BirthStore{Topic: "births", Prefix: "s 0 ", Load: load}}, 0)
	r.sent = func(o partition.Output) {
		switch {
		case o.Topic != "births":
			r.out = append(r.out, o.Topic+" "+string(o.Value))
		case o.Value == nil:
			delete(r.stored, string(o.Key))
		default:
			r.stored[string(o.Key)] = bytes.Clone(o.Value)
		}
	}
	return r
}

// publish applies a message of the edge node n, one second after the previous message.
func (r *birthRig) publish(sender, messageType string, payload []byte) {
	offset := int64(len(r.log))
	r.apply(partition.Record{
		Offset: offset, Arrival: partitiontest.Base + windows.Tick(offset)*windows.Second, Key: []byte(sender), Value: payload,
		Headers: []partition.Header{{Key: "topic", Value: []byte("spBv1.0/g/" + messageType + "/n")}},
	})
}

func (r *birthRig) expect(want ...string) {
	r.t.Helper()
	if r.commit(); !slices.Equal(r.out, want) {
		r.t.Errorf("the rows are %q, want %q", r.out, want)
	}
	r.out = nil
}

func metrics(name string) Definition {
	return Definition{Name: name, Query: "SELECT name, value INTO " + name + " FROM s WHERE messageType = 'NDATA'", Early: DefaultEarly, Format: spec.Sparkplug}
}

func TestAliasesBelongToTheirSenderAndOutliveTheStore(t *testing.T) {
	for _, e := range []ending{kept, lost, moved} {
		r := newBirthRig(t)
		r.plans([]Definition{metrics("p")}, nil)
		r.publish("a", "NBIRTH", sp.Birth("temp", "rpm"))
		r.publish("b", "NBIRTH", sp.Birth("forged"))
		r.commit()
		r.crash(e)
		r.publish("a", "NDATA", sp.Data(1, -1))
		r.publish("c", "NDATA", sp.Data(1, 2))
		r.publish("a", "NBIRTH", sp.Birth("level"))
		r.publish("a", "NDATA", append(sp.Data(1, 3), sp.Data(2, 4)...))
		r.expect(`p {"name":"temp","value":-1}`, `p {"name":"1","value":2}`, `p {"name":"level","value":3}`, `p {"name":"2","value":4}`)
		if f := r.core.pipes[0].report(); f.UnknownAliases != 2 {
			t.Errorf("%d unknown aliases were counted, want 2", f.UnknownAliases)
		}
		if r.commit(); len(r.stored) != 2 {
			t.Errorf("%d births are stored, want the 2 current ones", len(r.stored))
		}
		if r.plans(nil, nil); len(r.stored) > 0 {
			t.Errorf("%d births have outlived their pipeline", len(r.stored))
		}
	}
}

func TestANewPipelineInheritsBirthsAndABadPayloadIsOneDeadLetter(t *testing.T) {
	r := newBirthRig(t)
	r.plans([]Definition{metrics("old")}, nil)
	r.publish("a", "NBIRTH", sp.Birth("temp"))
	r.plans([]Definition{metrics("p"), metrics("q")}, nil)
	r.crash(lost)
	r.publish("a", "NDATA", sp.Data(1, 1))
	r.expect(`p {"name":"temp","value":1}`, `q {"name":"temp","value":1}`)

	r.publish("a", "NBIRTH", append(sp.Birth("x", "y"), 0x12))
	if r.commit(); len(r.out) != 1 || !strings.HasPrefix(r.out[0], "dead ") || !strings.Contains(r.out[0], "cut off") {
		t.Errorf("a malformed birth gave %q", r.out)
	}
	r.out = nil
	r.publish("a", "NDATA", sp.Data(1, 2))
	r.expect(`p {"name":"1","value":2}`, `q {"name":"1","value":2}`)
}

func TestABackfillKeepsItsBirthsToItself(t *testing.T) {
	r := newBirthRig(t)
	r.publish("a", "NBIRTH", sp.Birth("temp"))
	live, back := metrics("live"), metrics("back")
	r.plans([]Definition{live}, nil)
	r.publish("a", "NDATA", sp.Data(1, 1))
	duty := FullDuty()
	duty.Start, duty.Backfills = 0, true
	r.duties = map[Run]*Duty{RunOf(&back): &duty}
	r.core.Direct(r.duties)
	r.plans([]Definition{back, live}, nil)
	catchUp(r.rig)
	r.expect(`live {"name":"1","value":1}`, `back {"name":"temp","value":1}`)
	r.crash(lost)
	r.publish("a", "NDATA", sp.Data(1, 2))
	r.expect(`back {"name":"temp","value":2}`, `live {"name":"1","value":2}`)
}

// Births change within open windows, so a rebuild needs births that have been replaced since.
func TestCrashesDoNotChangeTheNamesInWindows(t *testing.T) {
	d := metrics("p")
	d.Query = "SELECT name, SUM(value) AS total INTO p FROM s GROUP BY name, TumblingWindow(second, 20)"
	run := func(seed uint64, crashes bool) []string {
		r := newBirthRig(t)
		r.plans([]Definition{d}, nil)
		input, faults := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
		for i := range int32(120) {
			if sender := fmt.Sprint("d", input.IntN(3)); input.IntN(8) == 0 {
				r.publish(sender, "NBIRTH", sp.Birth(fmt.Sprint("m", input.IntN(5))))
			} else {
				r.publish(sender, "NDATA", sp.Data(1, -i))
			}
			switch n := faults.IntN(20); {
			case !crashes:
			case n == 0:
				r.flush()
			case n < 8:
				r.commit()
			case n < 11:
				r.crash(ending(n - 8))
				for _, again := range r.log[r.core.Position():] {
					r.apply(again)
				}
			}
		}
		r.commit()
		return r.out
	}
	for seed := range uint64(6) {
		if got, want := run(seed, true), run(seed, false); len(want) < 10 || !slices.Equal(got, want) {
			t.Fatalf("seed %d:\n%q\nwant\n%q", seed, got, want)
		}
	}
}

func TestAStandbyCopyLearnsBirthsWithoutWritingThem(t *testing.T) {
	r := newBirthRig(t)
	d := metrics("p")
	d.Query = "SELECT name, COUNT(*) AS n INTO p FROM s GROUP BY name, TumblingWindow(hour, 1)"
	r.plans([]Definition{d}, nil)
	r.publish("a", "NDATA", sp.Data(1, 1))
	r.commit()
	owner := r.core
	r.crash(lost)
	standby := r.core
	standby.Suppress(true)
	r.core = owner
	r.publish("a", "NBIRTH", sp.Birth("temp"))
	r.publish("a", "NDATA", sp.Data(1, 1))
	r.commit()
	for i := range r.log[1:] {
		r.check(standby.Apply(&r.log[1+i]))
	}
	if r.check(standby.Check(r.last.clocks)); !standby.Effects().Empty() {
		t.Error("the copy has effects")
	}
	standby.Suppress(false)
	r.core = standby
	r.publish("a", "NDATA", sp.Data(1, 1))
	r.tick(partitiontest.Base + 7200*windows.Second)
	r.expect(`p {"name":"1","n":1}`, `p {"name":"temp","n":3}`)
}
