package pipelines

import (
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// newLegacyRig returns a rig of a hub that has not raised its rules yet.
func newLegacyRig(t *testing.T, o Options) *rig {
	g := newRig(t, o, 0)
	g.rules = partition.Rules1
	g.check(g.core.StartUnder(nil, 0))
	return g
}

// The rig checks that each record is replayed under the rules of its first run, and that the
// environments follow these rules.
func TestInputReplaysByItsRulesAcrossABarrier(t *testing.T) {
	all := shapes()
	chained := Definition{Name: "chained", Late: 5 * windows.Second, Early: 20 * windows.Second, Query: `
		WITH a AS (SELECT deviceId, COUNT(*) AS n FROM s TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 5))
		SELECT deviceId, SUM(n) AS n, System.Timestamp() AS windowEnd INTO chained FROM a GROUP BY deviceId, TumblingWindow(second, 30)`}
	twin := all["hopping"] // shares its timeline
	twin.Name, twin.Query = "twin", strings.Replace(twin.Query, "INTO hopping", "INTO twin", 1)
	defs := []Definition{all["hopping"], twin, all["keyed"], all["projection"], chained}
	seeds := uint64(4)
	if !soak.On() {
		seeds = 1
	}
	for seed := range seeds {
		r := rand.New(rand.NewPCG(seed, 7))
		steps := stream(r, 200, [][]Definition{defs})
		run := func(f faults) *rig {
			g := newLegacyRig(t, Options{Source: "s", SinglePartition: true})
			g.crashing(r, steps[:100], f)
			before, _ := g.core.Clock()
			g.rules = partition.Rules2
			g.change()
			if after, _ := g.core.Clock(); !slices.Equal(before, after) {
				t.Fatalf("the barrier changed ids, clocks or open windows:\n%+v\n%+v", before, after)
			}
			want := []Barrier{{partition.Rules2, g.core.Position()}}
			g.crash(f.ending)
			g.crashing(r, steps[100:], f)
			if got := g.core.Barriers(); !slices.Equal(got, want) {
				t.Fatalf("barriers %v, want %v", got, want)
			}
			return g
		}
		want := run(faults{every: 1 << 30}).rows
		for _, e := range []ending{kept, lost, moved} {
			compare(t, want, run(faults{ending: e, every: 12, commit: 4, flush: 15}).rows)
		}
	}
}

// checkRules fails if a record meets other rules than it met before, or an environment does not
// follow the core.
func (r *rig) checkRules(offset int64) {
	c := r.core
	if first, ok := r.ruled[offset]; ok && first != c.Rules() {
		r.t.Fatalf("offset %d was applied under rules %d and is replayed under %d", offset, first, c.Rules())
	}
	r.ruled[offset] = c.Rules()
	for _, p := range c.pipes {
		var envs []*sql.Env
		p.eachEnv(func(e *sql.Env) { envs = append(envs, e) })
		legacy := c.Rules() == partition.Rules1
		if own := p.def.Rules; own == partition.Rules1 || own >= partition.Rules4 {
			legacy = own == partition.Rules1
		}
		if slices.ContainsFunc(envs, func(e *sql.Env) bool { return e.Legacy != legacy }) {
			r.t.Fatalf("an environment of %s does not follow rules %d at offset %d", p.id, c.Rules(), offset)
		}
	}
}

func TestAMergingCorePassesTheBarrierBeforeItsSenders(t *testing.T) {
	d := Definition{Name: "p", Query: sites + "GROUP BY site, TumblingWindow(second, 10)", Early: windows.Hour}
	topic := newShuffle(t, d, 1)
	sender := newLegacyRig(t, Options{Source: "s", Partitions: 2, Shuffles: []string{"shuffle"}, ShufflePartitions: 1})
	sender.sent = topic.take
	sender.plans([]Definition{d}, nil)
	merging := newLegacyRig(t, Options{Source: "shuffle", Merges: true, Partitions: 1})
	merging.plans([]Definition{d}, nil)
	tell := func(at windows.Tick) partition.Record {
		sender.tick(at)
		sender.commit()
		return *topic.steps[0][len(topic.steps[0])-1].record
	}
	old := tell(partitiontest.Base)
	if old.Value[0] != shuffleVersion1 {
		t.Errorf("before the barrier a sender writes version %d, which the release cannot read", old.Value[0])
	}
	merging.apply(old)

	sender.rules = partition.Rules2
	sender.change()
	next := tell(partitiontest.Base + windows.Hour)
	if err := merging.core.Apply(&next); !errors.Is(err, partition.ErrPlans) || merging.core.Position() != next.Offset {
		t.Fatalf("a core under the earlier rules went on to offset %d: %v", merging.core.Position(), err)
	}
	merging.rules = partition.Rules2
	merging.change()
	merging.apply(next)
}

func TestShuffleRecordsHaveTheirDocumentedBytes(t *testing.T) {
	s := shuffled{kind: shufflePartial, pipeline: [8]byte{1, 2, 3, 4, 5, 6, 7, 8}, settings: 12, from: 3, of: 8, time: 20, partial: []byte{0xff}}
	for rules, want := range map[partition.Rules]string{
		0:                "0101" + "0102030405060708" + "0c030828ff",
		partition.Rules2: "0201" + "0102030405060708" + "02" + "0c030828ff",
	} {
		s.rules = rules
		b := s.append(nil)
		var back shuffled
		if err := back.decode(b); err != nil || hex.EncodeToString(b) != want || !slices.Equal(back.append(nil), b) {
			t.Errorf("rules %d: %x, want %s; decoded as %+v, %v", rules, b, want, back, err)
		}
	}
}

func TestRulesOfANewerBuildAreRefused(t *testing.T) {
	const newer = partition.NewestRules + 1
	c := New(Options{}, 0)
	for what, err := range map[string]error{
		"checkpoint": c.StartUnder([]Barrier{{newer, 100}}, 0),
		"journal":    c.Replay(partition.Entry{Kind: partition.EntryRules, Payload: []byte{byte(newer)}}),
	} {
		if err == nil || !strings.Contains(err.Error(), "upgrade this node") {
			t.Errorf("barrier in the %s: %v", what, err)
		}
	}
}
