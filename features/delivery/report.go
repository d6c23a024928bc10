package delivery

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/sinks"
)

// measureTimeout limits the measurement of the lag. Another node waits 2 s for a report.
const measureTimeout = 1500 * time.Millisecond

// reportRequest asks a node for the state of sinks. A node of a release without sinks rejects the
// request, and so counts as a node that does not respond.
type reportRequest struct {
	Sinks []string `json:"sinks"`
}

// nodeReport is the state of a sink on one node.
type nodeReport struct {
	ID     string       `json:"id"`
	Status sinks.Status `json:"status"` // Lost counts only what is not in the settings yet
	Failed string       `json:"failed,omitempty"`
	// Process is sinks.WorkerOptions.Process. It is empty for a release that cannot retry.
	Process string `json:"process"`
}

// Reporter returns a reporter that answers the requests for the state of sinks, and passes other
// requests to next.
func (m *Manager) Reporter(next actors.Reporter) actors.Reporter {
	return func(request []byte) ([]byte, error) {
		var r reportRequest
		if json.Unmarshal(request, &r) != nil || r.Sinks == nil {
			return next(request)
		}
		return json.Marshal(m.report(context.Background(), r.Sinks))
	}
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
	var others [][]byte
	var asking sync.WaitGroup
	asking.Go(func() {
		request, _ := json.Marshal(reportRequest{names}) // strings always have a JSON form
		others, missing = m.o.Node.CollectReports(ctx, request)
	})
	nodes := []map[string]nodeReport{m.report(ctx, names)}
	asking.Wait()
	for _, body := range others {
		var node map[string]nodeReport
		if err := json.Unmarshal(body, &node); err != nil {
			m.o.Logger.Warn("cannot decode another node's report on its sinks, so the sink status omits that node; check that all nodes run the same version", "err", err)
			continue
		}
		nodes = append(nodes, node)
	}
	reports = map[string][]nodeReport{}
	for _, node := range nodes {
		for name, r := range node {
			reports[name] = append(reports[name], r)
		}
	}
	return reports, missing
}
