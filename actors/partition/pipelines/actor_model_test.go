package pipelines

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// modelActor is the actor of one key in the model.
type modelActor struct {
	n       int // 0: the state is empty
	timers  map[string]windows.Tick
	lastRow windows.Tick
	emitted []int
	threw   bool
}

// statement is one line of a random program, in JavaScript and in Go.
type statement struct {
	code string
	run  func(a *modelActor, now windows.Tick)
}

// program has the statements for each value of v, and for the timers a, b and c.
type program map[string][]statement

func newProgram(r *rand.Rand) program {
	p := program{}
	for _, input := range strings.Split("0123456789abc", "") {
		for range 1 + r.IntN(4) {
			k, name := 1+r.IntN(12), string(rune('a'+r.IntN(3)))
			s := statement{"self.emit({k: self.key, n: self.state.n ?? 0, at: self.now})", func(a *modelActor, _ windows.Tick) { a.emitted = append(a.emitted, a.n) }}
			switch choice := r.IntN(20); {
			case choice < 6:
				s = statement{fmt.Sprintf("self.state.n = (self.state.n ?? 0) * 3 %% 1000 + %d", k), func(a *modelActor, _ windows.Tick) { a.n = a.n*3%1000 + k }}
			case choice < 11 && name > input: // so that the timers end
				s = statement{fmt.Sprintf("self.setTimer(%q, %d000)", name, k), func(a *modelActor, now windows.Tick) { a.timers[name] = now + windows.Tick(k)*windows.Second }}
			case choice == 11:
				s = statement{fmt.Sprintf("self.clearTimer(%q)", name), func(a *modelActor, _ windows.Tick) { delete(a.timers, name) }}
			case choice == 12:
				s = statement{"self.state = {}", func(a *modelActor, _ windows.Tick) { a.n = 0 }}
			case choice < 15:
				s = statement{"if (self.state.n % 2) throw new Error('odd')", func(a *modelActor, _ windows.Tick) { a.threw = a.threw || a.n%2 == 1 }}
			}
			p[input] = append(p[input], s)
		}
	}
	return p
}

func (p program) code() string {
	lines := []string{"function onMessage(self, row) { onTimer(self, String(row.v ?? 0)) }", "function onTimer(self, input) {"}
	for _, input := range slices.Sorted(maps.Keys(p)) {
		for _, s := range p[input] {
			lines = append(lines, fmt.Sprintf("if (input === %q) { %s }", input, s.code))
		}
	}
	return strings.Join(lines, "\n") + "}"
}

// rows returns the output for the readings of one key: the emitted rows, their counts in 10 seconds, and
// the word dead for each dead letter.
func (p program) rows(key string, readings []reading, ttl windows.Tick) (rows []string) {
	a, counts := modelActor{timers: map[string]windows.Tick{}}, map[windows.Tick]int{}
	call := func(input string, now windows.Tick) {
		next := modelActor{n: a.n, timers: maps.Clone(a.timers), lastRow: a.lastRow}
		for _, s := range p[input] {
			s.run(&next, now)
		}
		if next.threw {
			rows = append(rows, "dead")
			return
		}
		a = next
		for _, n := range a.emitted {
			rows = append(rows, fmt.Sprintf(`{"k":%q,"n":%d,"at":%d}`, key, n, now.Millis()))
			counts[(now-1)/(10*windows.Second)]++
		}
	}
	passTime := func(to windows.Tick) {
		for len(a.timers) > 0 {
			name := slices.MinFunc(slices.Sorted(maps.Keys(a.timers)), func(x, y string) int { return cmp.Compare(a.timers[x], a.timers[y]) })
			at := a.timers[name]
			if at >= to || ttl > 0 && at > a.lastRow+ttl {
				break
			}
			delete(a.timers, name)
			call(name, at)
		}
		if ttl > 0 && to > a.lastRow+ttl {
			a = modelActor{timers: map[string]windows.Tick{}}
		}
	}
	for _, e := range readings {
		passTime(e.t)
		a.lastRow = e.t
		call(fmt.Sprint(e.v), e.t)
	}
	passTime(windows.MaxTick)
	for _, n := range counts {
		rows = append(rows, fmt.Sprintf(`{"k":%q,"rows":%d}`, key, n))
	}
	return rows
}

func TestRandomActorsAgreeWithAModel(t *testing.T) {
	seeds := uint64(10)
	if os.Getenv("SOAK") != "" {
		seeds = 200
	}
	runSeeds(t, 4, seeds, func(t *testing.T, seed uint64) {
		c := []struct{ source, time, key string }{
			{"devices", "TIMESTAMP BY t", "deviceId"}, {"devices", "", "deviceId"}, {"devices", "TIMESTAMP BY t", "site"}, {"s", "", "deviceId"},
		}[seed%4]
		s, f := newScene(seed+seed/4, c.source), sceneFaults[(seed+1)%5]
		p, ttl := newProgram(s.r), windows.Tick(seed%3)*7*windows.Second
		byKey := map[string][]reading{}
		for _, e := range s.readings {
			if c.time == "" {
				e.t = e.arrival
			}
			key := map[string]string{"deviceId": e.device, "site": e.site}[c.key]
			byKey[key] = append(byKey[key], e)
		}
		var want []string
		for key, list := range byKey {
			slices.SortFunc(list, func(a, b reading) int {
				return cmp.Or(cmp.Compare(a.t, b.t), a.partition-b.partition, cmp.Compare(a.offset, b.offset))
			})
			want = append(want, p.rows(key, list, ttl)...)
		}
		got := s.runSteps(t, Definition{
			Name: "p", Late: 2 * sceneDisorder, OutOfOrder: sceneDisorder, Early: windows.Hour, StateTTL: ttl, Functions: spec.FunctionsOf(map[string]string{"f": p.code()}),
			Query: fmt.Sprintf(`WITH a AS (SELECT * FROM actor.f(%s %s PARTITION BY %s))
				SELECT * INTO o FROM a
				SELECT k, COUNT(*) AS [rows] INTO o FROM a GROUP BY k, TumblingWindow(second, 10)`, c.source, c.time, c.key),
		}, s.steps, f)
		for i, row := range got {
			if strings.HasPrefix(row, "dead") && strings.Contains(row, "Error: odd") {
				got[i] = "dead"
			}
		}
		if slices.Sort(want); len(want) < 50 || !slices.Equal(got, want) {
			t.Errorf("seed %d: %d rows, %+v, %+v\n%s", seed, len(want), c, f, p.code())
			compare(t, want, got)
		}
	})
}
