package delivery

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/sinks"
)

// measureTimeout limits the measurement of the lag. Another node waits 2 s for a report.
const measureTimeout = 1500 * time.Millisecond

// reportCall asks a node for the state of sinks, by name.
var reportCall = nodecall.Call[reportRequest, map[string]nodeReport]{Prefix: `{"sinks":`}

type reportRequest struct {
	Sinks []string `json:"sinks"`
}

// nodeReport is the state of a sink on one node.
type nodeReport struct {
	ID     string       `json:"id"`
	Status sinks.Status `json:"status"` // Lost counts only what is not in the settings yet
	Failed string       `json:"failed,omitempty"`
	// Process is sinks.WorkerOptions.Process.
	Process string `json:"process"`
}

// calls returns the handler for other nodes' requests for the state of sinks.
func (m *Manager) calls() nodecall.Router {
	return nodecall.Router{reportCall.Handle(func(r reportRequest) (map[string]nodeReport, error) {
		return m.report(context.Background(), r.Sinks), nil
	})}
}

// report returns the state of the named sinks on this node.
func (m *Manager) report(ctx context.Context, names []string) map[string]nodeReport {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	reports := map[string]nodeReport{} // guarded by m.mu
	var all sync.WaitGroup
	for _, name := range names {
		m.mu.Lock()
		r := m.runs[name]
		m.mu.Unlock()
		if r == nil {
			continue
		}
		all.Go(func() {
			report := nodeReport{ID: r.id, Status: m.statusOf(ctx, r), Process: m.process}
			if r.err != nil {
				report.Failed = fmt.Sprintf("node %s cannot run the sink: %v", m.o.NodeName, r.err)
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			report.Status.Lost = max(0, report.Status.Lost-r.lostStored)
			reports[name] = report
		})
	}
	all.Wait()
	return reports
}

// collect returns the reports of all nodes by sink, and the names of the nodes that sent none.
func (m *Manager) collect(ctx context.Context, names []string) (reports map[string][]nodeReport, missing []string) {
	var others []map[string]nodeReport
	var err error
	var asking sync.WaitGroup
	asking.Go(func() { others, missing, err = reportCall.AskAll(ctx, m.o.Node, reportRequest{Sinks: names}) })
	nodes := []map[string]nodeReport{m.report(ctx, names)}
	asking.Wait()

	if err != nil {
		m.o.Logger.Warn("cannot decode another node's report on its sinks, so the sink status omits that node; check that all nodes run the same version", "err", err)
	}
	nodes = append(nodes, others...)

	reports = map[string][]nodeReport{}
	for _, node := range nodes {
		for name, r := range node {
			reports[name] = append(reports[name], r)
		}
	}
	return reports, missing
}
