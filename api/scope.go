package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/nodecall"
)

// Each node keeps its recent metrics and its rejected sign-ins in its own memory. A request with
// scope=cluster gets those of all nodes: the node that receives it calls the other nodes, and
// merges their reports with its own data.
var (
	historyCall  = nodecall.Call[reportRequest, FiguresHistory]{Prefix: `{"history":{`, Plain: true}
	latestCall   = nodecall.Call[reportRequest, LatestFigures]{Prefix: `{"latest":`, Plain: true}
	refusalsCall = nodecall.Call[reportRequest, []reportedRefusal]{Prefix: `{"refusals":{`, Plain: true}
	poolsCall    = nodecall.Call[reportRequest, []Pool]{Prefix: `{"pools":true`, Plain: true}
)

// reportRequest selects the content of a report. Each call sets only its own field.
type reportRequest struct {
	History  *FiguresRequest  `json:"history,omitempty"`
	Latest   []string         `json:"latest,omitempty"` // names of series
	Refusals *refusalsRequest `json:"refusals,omitempty"`
	Pools    bool             `json:"pools,omitempty"`
}

type refusalsRequest struct {
	Device string `json:"device"`
	Limit  int    `json:"limit"`
}

// Calls returns the handlers with which this node reports to other nodes.
func (a *Admin) Calls() nodecall.Router {
	calls := nodecall.Router{poolsCall.Handle(func(reportRequest) ([]Pool, error) { return a.ownPools(), nil })}

	if figures := a.o.Figures; figures != nil {
		calls = append(calls,
			historyCall.Handle(func(r reportRequest) (FiguresHistory, error) { return figures.History(*r.History), nil }),
			latestCall.Handle(func(r reportRequest) (LatestFigures, error) { return figures.Latest().Of(r.Latest), nil }),
		)
	}

	if a.o.Refusals != nil {
		calls = append(calls, refusalsCall.Handle(func(r reportRequest) ([]reportedRefusal, error) {
			return reportRefusals(a.o.Refusals.Refusals(r.Refusals.Device, r.Refusals.Limit)), nil
		}))
	}
	return calls
}

// isClusterScope reports whether the value of a scope parameter selects all nodes.
func isClusterScope(scope string) (bool, error) {
	if scope != "" && scope != "node" && scope != "cluster" {
		return false, fmt.Errorf("%w: the parameter 'scope' has the invalid value %.20q; use 'node' or 'cluster'", device.ErrArgument, scope)
	}
	return scope == "cluster", nil
}

// mergeReports passes the report of each other node to merge. It returns the names of the nodes that sent
// no report.
func mergeReports[T any](ctx context.Context, peers nodecall.Peers, call nodecall.Call[reportRequest, T], r reportRequest, merge func(T)) ([]string, error) {
	reports, missing, err := call.AskAll(ctx, peers, r)
	if err != nil {
		return nil, fmt.Errorf("cannot decode the status report from another node: %w", err)
	}

	for _, report := range reports {
		merge(report)
	}
	return missing, nil
}

// combine returns the cluster's value of a series, given the values of two nodes.
func combine(name string, a, b Figure) Figure {
	switch {
	case !a.IsKnown():
		return b
	case !b.IsKnown():
		return a
	case name == "lag" || name == "connected": // every node counts the connected devices of the whole hub
		return max(a, b)
	}
	return a + b
}

// seriesKey identifies a series on all nodes.
type seriesKey struct{ name, pipeline string }

// merge adds the newest values of another node.
func (l *LatestFigures) merge(other LatestFigures) {
	index := map[seriesKey]int{}
	for i, s := range l.Series {
		index[seriesKey{s.Name, s.Labels["pipeline"]}] = i
	}
	for _, s := range other.Series {
		if i, ok := index[seriesKey{s.Name, s.Labels["pipeline"]}]; ok {
			l.Series[i].Value = combine(s.Name, l.Series[i].Value, s.Value)
		} else {
			l.Series = append(l.Series, s)
		}
	}
}

// merge adds the history of another node, which must have the same step. Values are matched by
// their time, and those outside the time range of h are ignored.
func (h *FiguresHistory) merge(other FiguresHistory, step time.Duration) {
	index, length := map[seriesKey]int{}, 0
	for i, s := range h.Series {
		index[seriesKey{s.Name, s.Labels["pipeline"]}], length = i, len(s.Values)
	}
	if len(h.Series) == 0 && len(other.Series) > 0 { // this node runs no part of any pipeline
		h.From, length = other.From, len(other.Series[0].Values)
	}
	shift := int(other.From.Sub(h.From) / step)
	for _, s := range other.Series {
		i, ok := index[seriesKey{s.Name, s.Labels["pipeline"]}]
		if !ok {
			i = len(h.Series)
			h.Series = append(h.Series, FiguresSeries{s.Name, s.Labels, slices.Repeat([]Figure{UnknownFigure()}, length)})
		}
		values := h.Series[i].Values
		for j, v := range s.Values {
			if at := j + shift; at >= 0 && at < len(values) {
				values[at] = combine(s.Name, values[at], v)
			}
		}
	}
	h.LeftOut = max(h.LeftOut, other.LeftOut)
}

// addOtherHistories merges the histories of the other nodes into h, this node's answer to r.
func (a *Admin) addOtherHistories(ctx context.Context, r FiguresRequest, h *FiguresHistory) (err error) {
	if r.Step, err = duration.Parse(h.Step); err != nil { // all nodes must use the step that this one chose
		return err
	}
	h.MissingNodes, err = mergeReports(ctx, a.o.Peers, historyCall, reportRequest{History: &r}, func(other FiguresHistory) { h.merge(other, r.Step) })
	return err
}
