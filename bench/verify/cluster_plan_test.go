package verify

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

func dealt(rounds, nodes int, only []Incident, mixed bool, seed uint64) []plan {
	return plans(rounds, nodes, only, mixed, DefaultCut, rand.New(rand.NewPCG(seed, 1)))
}

func TestASeedGivesTheSameRounds(t *testing.T) {
	if !reflect.DeepEqual(dealt(100, 3, nil, true, 7), dealt(100, 3, nil, true, 7)) {
		t.Error("two runs of a seed differ")
	}
	if reflect.DeepEqual(dealt(20, 3, nil, true, 7), dealt(20, 3, nil, true, 8)) {
		t.Error("two seeds give the same rounds")
	}
}

func TestRoundsBringAllIncidentsThatThereCanBe(t *testing.T) {
	for _, c := range []struct {
		name    string
		nodes   int
		only    []Incident
		mixed   bool
		missing []Incident
	}{
		{"all", 3, nil, true, nil},
		{"one binary", 3, nil, false, []Incident{Mix}},
		{"one node", 1, nil, false, []Incident{Mix, Join}},
		{"some", 3, []Incident{Cut, Drain}, false, []Incident{Kill, Freeze, Clock, Disk, Slow, Lose, Join, Mix}},
	} {
		t.Run(c.name, func(t *testing.T) {
			met := map[Incident]int{}
			for _, p := range dealt(2*len(clusterDeck), c.nodes, c.only, c.mixed, 1) {
				met[p.kind]++
				if len(p.nodes) == 0 || slices.Max(p.nodes) >= c.nodes {
					t.Errorf("%s happens to nodes %v of %d", p, p.nodes, c.nodes)
				}
				if p.lasts > DefaultCut || p.kind == Freeze && (p.lasts < time.Second || p.lasts > freezeMax) {
					t.Errorf("%s lasts %s", p, p.lasts)
				}
			}
			for _, kind := range clusterIncidents {
				if want := !slices.Contains(c.missing, kind); (met[kind] > 0) != want {
					t.Errorf("%s happens %d times", kind, met[kind])
				}
			}
		})
	}
}

func TestEveryKindOfCutIsLongAndAmongOtherIncidentsAlsoShort(t *testing.T) {
	for _, only := range [][]Incident{{Cut}, nil} {
		long, short := map[cutKind]bool{}, map[cutKind]bool{}
		for _, p := range dealt(100, 3, only, false, 3) {
			long[p.cut] = long[p.cut] || p.lasts == DefaultCut
			short[p.cut] = short[p.cut] || p.lasts <= shortCutMax
		}
		for _, kind := range cutKinds {
			if !long[kind] || short[kind] != (only == nil) {
				t.Errorf("only %v: %s is cut for long: %v, briefly: %v", only, kind, long[kind], short[kind])
			}
		}
	}
}

func TestACutOfMessagesLeavesTheGossip(t *testing.T) {
	got := plan{kind: Cut, cut: cutPort, nodes: []int{0, 1}}.lines([]string{"127.0.0.1:7946", "127.0.0.2:7946"})
	if want := []string{"to 127.0.0.2:7947\nfrom 127.0.0.2:7947", "from 127.0.0.1:7947\nto 127.0.0.1:7947"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestCutsNameBothEndsOfALink(t *testing.T) {
	gossip := []string{"127.0.0.1:7946", "127.0.0.2:7946", "127.0.0.3:7946"}
	for _, c := range []struct {
		kind cutKind
		want []string // lines of each node about the first port of each peer
	}{
		{cutLink, []string{"to 127.0.0.2:7946, from 127.0.0.2:7946", "from 127.0.0.1:7946, to 127.0.0.1:7946", ""}},
		{cutLinkOnce, []string{"to 127.0.0.2:7946", "from 127.0.0.1:7946", ""}},
		{cutOff, []string{
			"to 127.0.0.2:7946, from 127.0.0.2:7946, to 127.0.0.3:7946, from 127.0.0.3:7946",
			"from 127.0.0.1:7946, to 127.0.0.1:7946", "from 127.0.0.1:7946, to 127.0.0.1:7946",
		}},
		{cutMute, []string{"to 127.0.0.2:7946, to 127.0.0.3:7946", "from 127.0.0.1:7946", "from 127.0.0.1:7946"}},
		{cutDeaf, []string{"from 127.0.0.2:7946, from 127.0.0.3:7946", "to 127.0.0.1:7946", "to 127.0.0.1:7946"}},
		{cutLog, []string{"to log, from log", "", ""}},
		{cutLogOnce, []string{"from log", "", ""}},
	} {
		for node, lines := range (plan{kind: Cut, cut: c.kind, nodes: []int{0, 1}}).lines(gossip) {
			all := strings.Split(lines, "\n")
			first := slices.DeleteFunc(slices.Clone(all), func(l string) bool { return strings.HasSuffix(l, ":7947") })
			if got := strings.Join(first, ", "); got != c.want[node] {
				t.Errorf("%s, node %d: %q, want %q", c.kind, node, got, c.want[node])
			}
			if messages := len(all) - len(first); messages > 0 && messages != len(first) {
				t.Errorf("%s, node %d: %q: not both ports", c.kind, node, all)
			}
		}
	}
}
