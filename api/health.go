package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
)

// Probes answers the health checks of a node. They need no credentials, so they never show
// the Detail of a component.
type Probes struct {
	Health Health // nil: the node has no components and is available
}

// Livez answers as long as the process serves requests at all.
func (p Probes) Livez(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Write([]byte("ok\n"))
}

// healthReport is the body of /readyz and /healthz.
type healthReport struct {
	Status     Condition   `json:"status"`
	Components []Component `json:"components"`
}

// report sums the components up: unavailable if a critical one is, else degraded
// if any is less than available.
func (p Probes) report() healthReport {
	out := healthReport{Status: Available, Components: []Component{}}
	if p.Health == nil {
		return out
	}
	for _, c := range p.Health.Components() {
		out.Components = append(out.Components, c)
		switch {
		case c.Critical && c.State == Unavailable:
			out.Status = Unavailable
		case c.State != Available && out.Status == Available:
			out.Status = Degraded
		}
	}
	return out
}

// notReady says why the node should get no traffic, if it should not: a critical
// component that only starts refuses it as well as one that is broken, although it
// does not make the node unavailable.
func (p Probes) notReady() healthReport {
	r := p.report()
	r.Components = slices.DeleteFunc(r.Components, func(c Component) bool { return !c.Critical || c.State == Available })
	return r
}

// Status returns the condition of the node as a whole.
func (p Probes) Status() Condition { return p.report().Status }

// Ready reports whether the node should get traffic.
func (p Probes) Ready() bool { return len(p.notReady().Components) == 0 }

// Readyz answers 200 if the node should get traffic, and otherwise 503 with the reasons.
func (p Probes) Readyz(w http.ResponseWriter, _ *http.Request) {
	r := p.notReady()
	if len(r.Components) == 0 {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Write([]byte("ok\n"))
		return
	}
	w.Header().Set("Content-Type", rest.JSONType)
	w.WriteHeader(http.StatusServiceUnavailable)
	w.Write(rest.Marshal(r))
}

// Healthz shows every component.
func (p Probes) Healthz(w http.ResponseWriter, _ *http.Request) {
	r := p.report()
	w.Header().Set("Content-Type", rest.JSONType)
	if r.Status == Unavailable {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	w.Write(rest.Marshal(r))
}

// Components returns the parts of this node with their details, which only users who see the whole hub may read.
func (a *Admin) Components() []Component { return Probes{a.o.Health}.report().Components }

// health is /healthz for users: its causes may quote records and other servers.
func (a *Admin) health(_ context.Context, c *rest.Call) error {
	r := Probes{a.o.Health}.report()
	for i := range r.Components {
		component := &r.Components[i]
		component.Cause = cmp.Or(component.Detail, component.Cause)
		if c.Group != nil { // the texts can name and count any devices
			component.Cause, component.Impact, component.Next = "", "", ""
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(r))
}
