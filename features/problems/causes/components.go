package causes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/warning"
)

// startTime is how long a partition may take to start or to move before that is a problem.
const startTime = time.Minute

// NodeHealth has the components of one node that are not available.
type NodeHealth struct {
	Node       string          `json:"node"`
	Components []api.Component `json:"components"`
}

// HealthOf returns the components that are not available. The cause of each is its detail, as in GET health.
func HealthOf(node string, all []api.Component) NodeHealth {
	h := NodeHealth{Node: node}
	for _, c := range all {
		if c.State != api.Available {
			c.Cause = cmp.Or(c.Detail, c.Cause)
			h.Components = append(h.Components, c)
		}
	}
	return h
}

// IsCutOff reports whether the node cannot reach the log or some partitions, so that calls would wait in vain.
func (h NodeHealth) IsCutOff() bool {
	return h.has(logUnavailable, networkSplit, partitionsUnavailable)
}

func (h NodeHealth) has(codes ...string) bool {
	return slices.ContainsFunc(h.Components, func(c api.Component) bool { return slices.Contains(codes, kindOf(&c).code) })
}

// OfComponents returns the problems of the health of all nodes. A problem that several nodes report
// appears once.
func OfComponents(nodes []NodeHealth, now time.Time) []problemapi.Entry {
	var list []problemapi.Entry
	for _, node := range nodes {
		for i := range node.Components {
			c := &node.Components[i]
			if k := kindOf(c); isCause(c, k, node, nodes, now) {
				list = addReport(list, c, k, node.Node)
			}
		}
	}

	for i := range list {
		e := &list[i]
		if e.Code == coreStopped {
			e.Details = append(e.Details, "It affects "+plural.Count(e.Affected, "partition")+".")
		}
		if len(e.Nodes) == len(nodes) {
			e.Nodes = nil
		}
	}
	return list
}

// isCause reports whether a component of a node is a problem in itself.
func isCause(c *api.Component, k kind, node NodeHealth, nodes []NodeHealth, now time.Time) bool {
	switch {
	case k.code == draining: // an admin has asked for it
		return false
	case k.code == coreStopped && c.State == api.Degraded && now.Sub(c.Since) < startTime:
		return false
	case k.code == nodeUnavailable: // a node that answers knows better what is wrong with it
		name := strings.TrimPrefix(c.Name, "node ")
		explainsItself := func(other NodeHealth) bool { return other.Node == name && other.has(logUnavailable, networkSplit) }
		if slices.ContainsFunc(nodes, explainsItself) {
			return false
		}
	}
	return !node.has(k.follows...)
}

func problemOf(c *api.Component, k kind) warning.Problem {
	p := warning.Problem{Code: k.code, Subject: cmp.Or(k.subject, c.Name), Severity: k.severity}

	// Some advice has several clauses, of which the first is the action.
	next := cmp.Or(c.Next, k.action, "look for the reason in the node's log messages")
	if advice := warning.Advice(c.Cause); k.adviceInCause && advice != "" {
		next = advice
	}
	p.Action = warning.Sentence(warning.Clause(next))

	if c.Impact != "" {
		p.Details = append(p.Details, warning.Sentence(c.Impact))
	}
	if whole := warning.Sentence(next); whole != p.Action {
		p.Details = append(p.Details, whole)
	}
	return p.Explained(k.lead + cmp.Or(c.Cause, "its state is "+string(c.State)))
}

// addReport counts one node's report of a problem.
func addReport(list []problemapi.Entry, c *api.Component, k kind, node string) []problemapi.Entry {
	p := problemOf(c, k)
	i := slices.IndexFunc(list, func(e problemapi.Entry) bool { return e.Code == p.Code && e.Subject == p.Subject })
	if i < 0 {
		i, list = len(list), append(list, problemapi.Entry{Problem: p})
	}

	e := &list[i]
	if k.ofNode {
		e.Affected++
	}
	if !slices.Contains(e.Nodes, node) {
		e.Nodes = append(e.Nodes, node)
	}
	return list
}
