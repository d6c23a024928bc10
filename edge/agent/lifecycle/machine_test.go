package lifecycle

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/manifest"
)

// rig is a machine with a clock.
type rig struct {
	Machine
	t    *testing.T
	now  time.Time
	wake time.Time
}

func newRig(t *testing.T, modules ...manifest.Module) *rig {
	r := &rig{t: t, now: time.Unix(0, 0)}
	r.Deploy(modules)
	return r
}

func mod(name string, order int64, policy manifest.RestartPolicy) manifest.Module {
	return manifest.Module{Name: name, Type: manifest.Process, Status: manifest.Running, RestartPolicy: policy, StartupOrder: order}
}

// expect checks the effects that are due, such as "-a +b" for a stop of a and a start of b.
func (r *rig) expect(want string) {
	r.t.Helper()
	var effects []Effect
	var got []string
	effects, r.wake = r.Next(r.now)
	for _, e := range effects {
		got = append(got, map[bool]string{true: "+", false: "-"}[e.Start]+e.Module.Name)
	}
	if strings.Join(got, " ") != want {
		r.t.Fatalf("effects: got %q, want %q", got, want)
	}
}

func (r *rig) started(names ...string) {
	for _, name := range names {
		r.Started(r.now, name, nil)
	}
}

func TestStartupOrderWaitsForStartsButNotForHealth(t *testing.T) {
	r := newRig(t, mod("a", 0, manifest.RestartAlways), mod("b", 1, manifest.RestartAlways), mod("c", 1, manifest.RestartAlways), mod("d", 2, manifest.RestartAlways))
	r.expect("+a")
	r.expect("")
	r.Started(r.now, "a", errors.New("no such file"))
	r.expect("+b +c")
	r.started("b")
	r.Exited(r.now, "b", 1, "")
	r.expect("")
	r.started("c")
	r.expect("+d")
	r.started("d")
	if done, err := r.Outcome(); !done || err == nil || err.Error() != `module "a": cannot start: no such file` {
		t.Errorf("outcome: %v, %v", done, err)
	}
}

func TestRestartPolicies(t *testing.T) {
	for policy, want := range map[manifest.RestartPolicy][2]Status{
		manifest.RestartAlways:      {BackingOff, BackingOff},
		manifest.RestartOnFailure:   {Stopped, BackingOff},
		manifest.RestartOnUnhealthy: {Stopped, BackingOff},
		manifest.RestartNever:       {Stopped, Failed},
	} {
		for code, status := range want {
			r := newRig(t, mod("a", 0, policy))
			r.expect("+a")
			r.started("a")
			r.Exited(r.now, "a", code, "")
			r.expect("")
			if s := r.States()[0]; s.Status != status || s.ExitCode != code || r.wake.IsZero() == (status == BackingOff) {
				t.Errorf("%s, exit code %d: got %+v, wake %v", policy, code, s, r.wake)
			}
		}
	}
}

func TestBackoffDoublesUpToItsLimitAndResets(t *testing.T) {
	r := newRig(t, mod("a", 0, manifest.RestartAlways))
	r.expect("+a")
	var delays []int
	for i := range 100 {
		r.started("a")
		if i == 99 {
			r.now = r.now.Add(StableAfter)
		}
		r.Exited(r.now, "a", 1, "")
		r.expect("")
		delays = append(delays, int(r.wake.Sub(r.now).Seconds()))
		r.now = r.wake
		r.expect("+a")
	}
	if got := fmt.Sprint(delays[:11], delays[98:]); got != "[1 2 4 8 16 32 64 128 256 300 300] [300 1]" || r.States()[0].RestartCount != 99 {
		t.Errorf("delays %s, state %+v", got, r.States())
	}
}

func TestDeploymentTouchesOnlyWhatChanged(t *testing.T) {
	a, b, c, d := mod("a", 0, manifest.RestartAlways), mod("b", 0, manifest.RestartAlways), mod("c", 0, manifest.RestartAlways), mod("d", 0, manifest.RestartAlways)
	r := newRig(t, a, b, c, d)
	r.Adopt(r.now, "a")
	r.expect("+b +c +d")
	r.started("b", "c", "d")

	a.RestartPolicy, b.Version, d.Status = manifest.RestartNever, "2", manifest.Stopped
	r.Deploy([]manifest.Module{a, b, d, mod("e", 0, manifest.RestartAlways)})
	r.expect("-b -d -c")
	r.Exited(r.now, "b", 143, "")
	r.Exited(r.now, "d", 143, "")
	r.expect("") // c may still hold a port that e needs
	r.Exited(r.now, "c", 143, "")
	r.expect("+b +e")
	r.started("b", "e")
	if s := r.States(); len(s) != 4 || s[1].ExitCode != 0 || s[1].RestartCount != 0 || s[2].Status != Stopped {
		t.Errorf("states: %+v", s)
	}
	if r.Restart("c") || r.Restart("d") || !r.Restart("a") {
		t.Error("only a module that is meant to run can be restarted")
	}
	r.expect("-a")
	r.Exited(r.now, "a", 143, "")
	r.expect("+a")
}

// The model keeps the instances, and answers effects in a random order among deployments and crashes.
func TestRandomEventsEndWithTheDeployedModules(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := newRig(t)
		var deployed []manifest.Module
		var inFlight []Effect
		instances := map[string]string{} // the version that runs
		for step := 0; step < 100 || len(inFlight) > 0 || !r.wake.IsZero(); step++ {
			calm := step >= 100
			name := string(rune('a' + random.IntN(3)))
			busy := slices.ContainsFunc(inFlight, func(e Effect) bool { return e.Module.Name == name })
			switch n := random.IntN(8); {
			case n == 0 && !calm:
				deployed = nil
				for i, name := range []string{"a", "b", "c"} {
					m := mod(name, int64(i/2), manifest.RestartAlways)
					m.Version, m.Status = fmt.Sprint(random.IntN(2)), []manifest.Status{manifest.Stopped, manifest.Running}[min(random.IntN(4), 1)]
					if random.IntN(4) > 0 {
						deployed = append(deployed, m)
					}
				}
				r.Deploy(deployed)
			case n == 1 && !calm:
				r.Restart(name)
			case n == 2 && !calm && !busy && instances[name] != "":
				delete(instances, name)
				r.Exited(r.now, name, 1, "")
			case len(inFlight) > 0:
				i := random.IntN(len(inFlight))
				e := inFlight[i]
				inFlight = slices.Delete(inFlight, i, i+1)
				switch {
				case !e.Start:
					delete(instances, e.Module.Name)
					r.Exited(r.now, e.Module.Name, 143, "")
				case !calm && random.IntN(4) == 0:
					r.Started(r.now, e.Module.Name, errors.New("failed"))
				default:
					instances[e.Module.Name] = e.Module.Version
					r.started(e.Module.Name)
				}
			default:
				r.now = r.now.Add(time.Minute)
			}
			var effects []Effect
			effects, r.wake = r.Next(r.now)
			for _, e := range effects {
				if e.Start == (instances[e.Module.Name] != "") || slices.ContainsFunc(inFlight, func(other Effect) bool { return other.Module.Name == e.Module.Name }) {
					t.Fatalf("seed %d: effect %+v with instances %v and effects %v", seed, e, instances, inFlight)
				}
				inFlight = append(inFlight, e)
			}
		}
		want := map[string]string{}
		for _, m := range deployed {
			if m.Status == manifest.Running {
				want[m.Name] = m.Version
			}
		}
		if done, _ := r.Outcome(); !done || fmt.Sprint(instances) != fmt.Sprint(want) {
			t.Fatalf("seed %d: done %v, instances %v, want %v", seed, done, instances, want)
		}
	}
}
