package actors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// reportTimeout is how long the other nodes may take to send their reports.
const reportTimeout = 2 * time.Second

// A report contains data that each node keeps only in its own memory, such as its recent metrics.
// This package carries requests and reports as bytes; package nodecall gives them types.
type (
	getReport struct{ Request []byte }
	report    struct{ Body []byte }
)

// Reporter creates this node's report for a request of another node.
type Reporter func(request []byte) ([]byte, error)

var errNoReporter = errors.New("the node is still starting; try again in a few seconds")

// SetReporter sets the function that answers the CollectReports calls of other nodes.
func (n *Node) SetReporter(r Reporter) { n.reporter.Store(&r) }

// CollectReports sends a request to all other members of the cluster in parallel. It returns
// their reports, and the sorted names of the members that sent none within reportTimeout.
func (n *Node) CollectReports(ctx context.Context, request []byte) (reports [][]byte, missing []string) {
	if n.peers == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	var mu sync.Mutex // guards reports and missing
	var all sync.WaitGroup
	for _, m := range n.peers.View().Members {
		if m.Process == n.life {
			continue
		}
		all.Go(func() {
			answer, err := n.askProcess(ctx, m.Process, 0, 0, &getReport{request})
			mu.Lock()
			defer mu.Unlock()
			if r, ok := answer.(*report); ok && err == nil {
				reports = append(reports, r.Body)
			} else {
				missing = append(missing, m.Node)
			}
		})
	}
	all.Wait()
	slices.Sort(missing)
	return reports, missing
}

// AskPartitionZero sends a request to the node that owns partition 0, which may be this node, and
// returns that node's report.
func (n *Node) AskPartitionZero(ctx context.Context, request []byte) ([]byte, error) {
	answer, err := n.AskOwner(ctx, 0, &getReport{request})
	if err != nil {
		return nil, err
	}
	r, ok := answer.(*report)
	if !ok {
		return nil, fmt.Errorf("internal error: another node answered the request for a report with %T", answer)
	}
	return r.Body, nil
}

func (n *Node) ownReport(m *getReport) (*report, error) {
	reporter := n.reporter.Load()
	if reporter == nil {
		return nil, errNoReporter
	}
	body, err := (*reporter)(m.Request)
	return &report{body}, err
}
