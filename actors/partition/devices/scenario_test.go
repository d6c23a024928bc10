package devices

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
)

// TestScenarios runs the files of testdata/scenarios. Times are seconds (with
// fractions) since 2024-01-01.
//
//	records [twins]        of the device log, one a line: TIME KIND KEY [HEADER=VALUE …] [-- BODY]
//	given                  the same for how a story begins: nothing is printed, nothing may be refused
//	routes                 the routing from here on, as JSON
//	suspend ENDPOINT       it gets no copies until the next routes
//	restore [lost]         the core comes back from its store; lost: from the state topic
//	device DEVICE[/MODULE] what is known of it
//	configurations         how many devices each has
//
// Kinds, headers and bodies are those of docs/internals/formats/device-log.md; the key of a
// module's record is DEVICE/MODULE. An identity's body is binary, so it is written as
// JSON with status and iotEdge, and its condition as the header ifmatch; a body hex:…
// is any bytes. Etags, generations and locks are printed as etag1, etag2 and so on.
// The value of a header may be such a name, or @TIME.
//
// Under each record stands what comes of it: its answer, notices to live sessions, and
// rows of topics without times and metadata. Rows of the twins topic are left out
// unless `records twins` asks for them.
//
// Four cores go through each file. One just goes on; the others crash after every
// record and come back, each in another way. All have to say the same.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, newScenario(t).run)
	})
}

// restarts are the ways in which a core comes back: from its store, from the state
// topic, by reading the log again from its beginning.
var restarts = []string{"store", "topic", "log"}

type scenario struct{ tellings []*telling }

// telling is a scenario as one core goes through it.
type telling struct {
	*fleet
	restarts string // after every record; "" for never
	plan     RoutingPlan
	names    map[string]string // that etags, generations and locks are printed by
	line     int               // of the command's input, from 1
}

func newScenario(t *testing.T) *scenario {
	s := &scenario{}
	for _, how := range append([]string{""}, restarts...) {
		s.tellings = append(s.tellings, &telling{fleet: newFleet(t), restarts: how, names: map[string]string{}})
	}
	return s
}

func (s *scenario) run(t *testing.T, d *datadriven.TestData) string {
	out, at, err := s.tell(t, d)
	if err != nil {
		t.Fatalf("%s: %v", at, err)
	}
	return out
}

// tell carries out a command for all cores. at is the line of the error.
func (s *scenario) tell(t *testing.T, d *datadriven.TestData) (out, at string, err error) {
	for i, x := range s.tellings {
		x.t, x.line = t, 0
		got, err := x.command(d)
		if err != nil {
			return "", position(d.Pos, x.line), err
		}
		if i == 0 {
			out = got
		} else if got != out {
			return "", d.Pos, fmt.Errorf("a core that comes back from its %s after every record says\n%s\nand one that goes on\n%s", x.restarts, got, out)
		}
	}
	return out, "", nil
}

// position adds lines to a FILE:LINE.
func position(pos string, lines int) string {
	i := strings.LastIndexByte(pos, ':')
	n, err := strconv.Atoi(pos[i+1:])
	if err != nil {
		return pos
	}
	return pos[:i+1] + strconv.Itoa(n+lines)
}

func (x *telling) command(d *datadriven.TestData) (string, error) {
	var b strings.Builder
	first := ""
	if len(d.CmdArgs) > 0 {
		first = d.CmdArgs[0].Key
	}
	switch d.Cmd {
	case "records", "given":
		for line := range strings.Lines(d.Input) {
			x.line++
			r, err := x.record(strings.TrimSuffix(line, "\n"))
			if err != nil {
				return "", err
			}
			x.log = append(x.log, r)
			x.feed(r)
			e := x.take()
			x.print(&b, &r, e, first == "twins")
			if i := slices.IndexFunc(e.Replies, func(r partition.Reply) bool { return r.Err != nil }); i >= 0 && d.Cmd == "given" {
				return "", fmt.Errorf("refused: %w", e.Replies[i].Err)
			}
			if x.restarts != "" {
				x.restart(x.restarts)
			}
		}
		if d.Cmd == "given" {
			return "", nil
		}
	case "routes":
		var r Routing
		if err := json.Unmarshal([]byte(d.Input), &r); err != nil {
			return "", fmt.Errorf("routing: %w", err)
		}
		return "", x.routeBy(RoutingPlan{Routing: r.Canonical()})
	case "suspend":
		return "", x.routeBy(RoutingPlan{Routing: x.plan.Routing, Suspended: []string{first}})
	case "restore":
		if first == "lost" {
			x.restart("topic")
		} else {
			x.restart("store")
		}
	case "device":
		return x.device(device.ParseRef(first))
	case "configurations":
		return x.configurations()
	default:
		return "", fmt.Errorf("unknown command %q", d.Cmd)
	}
	return b.String(), nil
}

// restart is a crash when all that was applied is committed.
func (x *telling) restart(from string) {
	x.t.Helper()
	end := int64(len(x.log))
	switch from {
	case "store":
		x.flush()
		x.open(end)
	case "topic":
		x.store = partitiontest.Memory{}
		x.open(0)
		x.restore(x.state)
		x.core.Skip(end)
	case "log":
		x.store = partitiontest.Memory{}
		x.open(0)
		x.replay(x.log)
	}
	if err := x.core.RestoreRoutes(&x.plan, x.plan.Hash()); err != nil {
		x.t.Fatal(err)
	}
}

// routeBy has the core route by a plan from here on.
func (x *telling) routeBy(p RoutingPlan) error {
	if err := p.Routing.Validate(RoutingLimits{}, "hub."); err != nil {
		return err
	}
	p.Version = x.plan.Version + 1
	x.plan = p
	_, err := x.core.SwitchRoutes(&p)
	x.take()
	return err
}

// A core that loses a device in a crash says something else after it, and an error has
// the line that it is in.
func TestScenariosFail(t *testing.T) {
	s := newScenario(t)
	tell := func(command, input string) string {
		_, at, err := s.tell(t, &datadriven.TestData{Pos: "story:7", Cmd: command, Input: input})
		if err == nil {
			return ""
		}
		return at + ": " + err.Error()
	}
	for _, c := range []struct{ command, input, want string }{
		{"given", "0 identity d1\n0 identity d2\n", ""},
		{"given", "1 reported d1 -- {}\n1 reported d3 -- {}\n", "story:9: refused: device not found"},
		{"records", "1 reported\n", `story:8: "1 reported" is no record`},
		{"records", "soon reported d1 -- {}\n", `story:8: "soon" is no time`},
		{"records", "1 due d1\n1 due d1\n1 reported d1 ifmach=1 -- {}\n", `story:10: "ifmach=1" is no header`},
		{"records", "1 identity d9 -- {\n", "story:8: identity: "},
		{"recrods", "", `story:7: unknown command "recrods"`},
	} {
		if got := tell(c.command, c.input); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s %q: %q, want %q", c.command, c.input, got, c.want)
		}
	}
	for _, x := range s.tellings {
		if x.restarts == "topic" {
			delete(x.state, "d2")
		}
	}
	if got := tell("records", "2 due d1\n3 reported d2 -- {}\n"); !strings.Contains(got, "comes back from its topic") || !strings.Contains(got, "refused, device not found") {
		t.Errorf("with a device lost: %q", got)
	}
}
