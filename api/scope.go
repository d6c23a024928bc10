package api

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
)

// Each node keeps its recent metrics and its rejected sign-ins in its own memory. A request with
// scope=cluster gets those of all nodes: the node that receives it sends a reportRequest to the
// others, which answer from Admin.Report, and merges their reports with its own data.

// Peers reaches the other nodes of the cluster.
type Peers interface {
	// CollectReports passes the request to Admin.Report on every other node. It returns the reports,
	// and the names of the nodes that sent none.
	CollectReports(ctx context.Context, request []byte) (reports [][]byte, missing []string)
}

// reportRequest selects the content of a report. Exactly one field is set.
type reportRequest struct {
	History     *FiguresRequest  `json:"history,omitempty"`
	Latest      []string         `json:"latest,omitempty"` // names of series
	Refusals    *refusalsRequest `json:"refusals,omitempty"`
	FileStorage bool             `json:"fileStorage,omitempty"`
	Pools       bool             `json:"pools,omitempty"`
}

// FileStorageRequest returns the request that [Admin.Report] answers with [Files.StorageReport].
func FileStorageRequest() []byte { return rest.Marshal(reportRequest{FileStorage: true}) }

type refusalsRequest struct {
	Device string `json:"device"`
	Limit  int    `json:"limit"`
}

// Report answers a request that another node has passed to Peers.CollectReports.
func (a *Admin) Report(request []byte) ([]byte, error) {
	var r reportRequest
	if err := json.Unmarshal(request, &r); err != nil {
		return nil, fmt.Errorf("%w: cannot decode another node's request for a status report: %w", device.ErrArgument, err)
	}
	switch {
	case r.History != nil && a.o.Figures != nil:
		return rest.Marshal(a.o.Figures.History(*r.History)), nil
	case r.Latest != nil && a.o.Figures != nil:
		return rest.Marshal(a.o.Figures.Latest().Of(r.Latest)), nil
	case r.Refusals != nil && a.o.Refusals != nil:
		return rest.Marshal(reportRefusals(a.o.Refusals.Refusals(r.Refusals.Device, r.Refusals.Limit))), nil
	case r.Pools:
		return rest.Marshal(a.ownPools()), nil
	case r.FileStorage && a.o.Files != nil:
		return a.o.Files.StorageReport()
	}
	return nil, fmt.Errorf("%w: this node cannot produce the requested kind of status report", rest.ErrNotYet)
}

// isClusterScope reports whether the value of a scope parameter selects all nodes.
func isClusterScope(scope string) (bool, error) {
	if scope != "" && scope != "node" && scope != "cluster" {
		return false, fmt.Errorf("%w: the parameter 'scope' has the invalid value %.20q; use 'node' or 'cluster'", device.ErrArgument, scope)
	}
	return scope == "cluster", nil
}

// mergeReports decodes the report of each other node and passes it to merge. It returns the names
// of the nodes that sent no report.
func mergeReports[T any](ctx context.Context, peers Peers, r reportRequest, merge func(T)) ([]string, error) {
	if peers == nil {
		return nil, nil
	}
	reports, missing := peers.CollectReports(ctx, rest.Marshal(r))
	for _, body := range reports {
		var report T
		if err := json.Unmarshal(body, &report); err != nil {
			return nil, fmt.Errorf("cannot decode the status report from another node: %w", err)
		}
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
	h.MissingNodes, err = mergeReports(ctx, a.o.Peers, reportRequest{History: &r}, func(other FiguresHistory) { h.merge(other, r.Step) })
	return err
}
