package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/pause"
)

// The outcomes of a message that matches a rule. With the last five, the message stays the gateway's own.
const (
	stored     = "stored"
	disabled   = "disabled"
	skipped    = "skipped"    // an answer of Tasmota without state, which nobody keeps
	unassigned = "unassigned" // the rule creates no devices
	taken      = "taken"      // a device has the sensor's ID, but is not assigned
	overLimit  = "limit"
	unnamed    = "unnamed"
	missing    = "failed" // the device has yet to be created, or cannot take the message
)

// Unmatched is the outcome of a message that none of its gateway's rules takes. Each of those rules counts
// the message, so the metric leaves it out.
const Unmatched = "unmatched"

// countsCall asks another node for its counts.
var countsCall = nodecall.Call[countsRequest, nodeCounts]{Prefix: `{"sensorRules":true`}

type countsRequest struct {
	Rules bool `json:"sensorRules"`
}

// nodeCounts are the counts of one node, by rule and outcome.
type nodeCounts map[string]map[string]Count

// Count describes the messages with one outcome, since the rule was changed or the nodes started.
type Count struct {
	Messages int64     `json:"messages"`
	Last     time.Time `json:"last"`
	Names    []string  `json:"names,omitempty"` // recent names, or the topics of messages without a name
	Error    string    `json:"error,omitempty"`
	metric   prometheus.Counter
}

// Status describes a rule in the whole cluster.
type Status struct {
	Rule
	Sensors  int              `json:"sensors"`
	Created  int              `json:"created"`
	Problems []string         `json:"problems,omitempty"`
	Outcomes map[string]Count `json:"outcomes"`
	ETag     string           `json:"-"`
}

func (b *batch) count(r *rule, outcome, name string, err error) {
	b.counting.Lock()
	defer b.counting.Unlock()
	c, known := r.counts[outcome]
	if !known && outcome != Unmatched {
		c.metric = b.messages.WithLabelValues(outcome)
	}
	if outcome != stored && !slices.Contains(c.Names, name) {
		c.Names = append([]string{name}, c.Names[:min(len(c.Names), 4)]...)
	}
	if err != nil {
		c.Error = err.Error()
	}
	if c.metric != nil {
		c.metric.Inc()
	}
	c.Messages, c.Last = c.Messages+1, b.arrival.UTC()
	r.counts[outcome] = c
}

// Calls returns the handler for other nodes' requests for this node's counts.
func (s *Store) Calls() nodecall.Router {
	return nodecall.Router{countsCall.Handle(func(countsRequest) (nodeCounts, error) { return s.ownCounts(), nil })}
}

// ownCounts returns a copy of this node's counts. The copy shares the lists of names, which are only
// ever replaced.
func (s *Store) ownCounts() nodeCounts {
	s.counting.Lock()
	defer s.counting.Unlock()

	all := nodeCounts{}
	for name, r := range s.current.Load().rules {
		all[name] = maps.Clone(r.counts)
	}
	return all
}

// Status describes all rules, sorted by name. It also returns the nodes whose counts are missing.
func (s *Store) Status(ctx context.Context) (all []Status, silent []string, err error) {
	err = s.catchUp(ctx)

	reports, silent, _ := countsCall.AskAll(ctx, s.node, countsRequest{Rules: true}) // an unreadable answer adds nothing
	reports = append(reports, s.ownCounts())

	for _, r := range s.current.Load().sorted() {
		sum := map[string]Count{}
		for _, report := range reports {
			for outcome, c := range report[r.Name] {
				newer := slices.MaxFunc([]Count{c, sum[outcome]}, func(a, b Count) int { return a.Last.Compare(b.Last) })
				newer.Messages = c.Messages + sum[outcome].Messages
				sum[outcome] = newer
			}
		}
		all = append(all, Status{r.Rule, r.sensors.len(), r.created, s.problemsOf(ctx, r, sum), sum, resource.Sum(r.stored)})
	}
	return all, silent, err
}

// Run follows the changes of rules and devices until ctx ends, and passes each second's status to report.
func (s *Store) Run(ctx context.Context, report func([]Status)) {
	const orphanTicks = 10 // each change cleans its own queue, so the repetition is rarely needed
	ticks := 0
	for ctx.Err() == nil {
		changed, x := s.node.SettingsMoved(), s.latest()
		select {
		case <-changed:
		case <-ctx.Done():
		case <-pause.NextTick(time.Second):
			var all []Status
			if len(x.rules) > 0 {
				all, _, _ = s.Status(ctx) // the node itself reports trouble with the log
			}
			report(all)
			ticks++
			if ticks%orphanTicks == 0 {
				s.dropAllOrphans(ctx)
			}
		}
	}
}

func (s *Store) lostGateway(ctx context.Context, r *rule) bool {
	if IsLogin(r.Via) {
		return s.LoginGeneration(r.Via) != r.ViaGeneration
	}
	entry, err := s.node.Identity(ctx, device.Ref{Device: r.Via})
	return errors.Is(err, device.ErrNotFound) || (err == nil && entry.Identity.GenerationID != r.ViaGeneration)
}

// problemsOf explains why messages of the last hour missed their sensors, unless the cause has been removed.
func (s *Store) problemsOf(ctx context.Context, r *rule, counts map[string]Count) (problems []string) {
	switch {
	case r.pattern == nil:
		return []string{fmt.Sprintf("the stored sensor rule %s is damaged or from a newer version of gemello; apply it again or delete it", r.Name)}
	case s.lostGateway(ctx, r):
		return []string{fmt.Sprintf("the gateway %s of the sensor rule %s was deleted; apply the rule again and assign its sensors, or delete the rule", r.Via, r.Name)}
	}
	explain := func(c Count, holds bool, cause string) {
		i := slices.IndexFunc(c.Names, func(name string) bool { return r.sensors.get(name) == nil || r.sensors.get(name).Generation == "" })
		if holds && i >= 0 && s.now().Sub(c.Last) < time.Hour {
			problems = append(problems, fmt.Sprintf("%s, because the sensor rule %s %s", r.fateOf(c.Names[i]), r.Name, cause))
		}
	}
	explain(counts[overLimit], r.created >= r.Create, fmt.Sprintf("has reached its limit of %d devices; raise --create, add --ignore, or delete unused sensors", r.Create))
	explain(counts[overLimit], s.current.Load().sensors.len() >= MaxSensors, fmt.Sprintf("has reached the hub's limit of %d sensors; delete unused sensors", MaxSensors))
	others := counts[taken]
	others.Names = nil
	for _, name := range counts[taken].Names {
		if a, ok := s.AssignmentOf(mapping.ID(r.Prefix, name)); ok && a.Via != r.Via {
			explain(Count{Names: []string{name}, Last: others.Last}, true, "cannot share the sensor with the gateway "+a.Via+
				"; move the sensor with 'gemello mqtt sensors assign', add --ignore, or change --prefix")
		} else {
			others.Names = append(others.Names, name)
		}
	}

	// The clients of a shared login publish all kinds of things, and a topic that begins with the name could be anybody's.
	isStray := IsLogin(r.Via) && strings.HasPrefix(r.Template, "{") && others.Messages == 1
	explain(others, !isStray, "is not assigned the device that has the sensor's ID; run 'gemello mqtt sensors assign', add --ignore, or change --prefix")
	explain(counts[missing], true, "could not create the device: "+counts[missing].Error)

	// Without --name-from, only a stray topic can lack a name.
	explain(counts[unnamed], r.sensors.len() == 0 && len(r.NameFrom) > 0, "finds no sensor: "+counts[unnamed].Error)
	return problems
}
