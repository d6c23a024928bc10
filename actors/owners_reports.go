package actors

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// publishReports writes whom this process reaches to the log until ctx ends: once a heartbeat,
// and when the report changes. One report is in flight at a time, so none pile up while the log
// is away.
func (o *owners) publishReports(ctx context.Context) error {
	// The node's appender blocks when devices send too much, which must not look like a lost log.
	appender, err := o.node.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		return fmt.Errorf("cannot publish this node's reports on its connections to the other nodes: %w", err)
	}
	defer appender.Close()
	var last []byte
	var sent time.Duration
	failing := false
	for pause.For(ctx, placementTick) {
		report, err := json.Marshal(o.report())
		if err != nil {
			return fmt.Errorf("cannot encode this node's connectivity report: %w", err)
		}
		// Half a tick early, or the ticks would stretch the interval.
		if bytes.Equal(report, last) && o.since()-sent < heartbeat-placementTick/2 {
			continue
		}
		last, sent = report, o.since()
		done := make(chan error, 1)
		appender.Append(ctx, recovery.ReportRecord(o.node.options.Hub, o.node.life, report), func(_ *eventlog.Record, err error) { done <- err })
		select {
		case err = <-done:
		case <-ctx.Done():
			return nil
		}
		if err != nil && !failing && ctx.Err() == nil {
			o.node.logger.Warn("cannot publish which nodes this node can reach; other nodes will assume that it cannot reach the log", "err", err)
		}
		failing = err != nil
	}
	return nil
}

func (o *owners) report() placement.Report {
	linked := o.peers.Linked()
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Report(linked)
}

// reported takes a report of any process, including this one.
func (o *owners) reported(r *eventlog.Record) {
	var report placement.Report
	if err := json.Unmarshal(recovery.ReportOf(r), &report); err != nil || report.Process == "" {
		o.node.logger.Warn("skipping another node's connectivity report that cannot be decoded; check that all nodes run the same version", "partition", r.Partition, "offset", r.Offset, "err", err)
		return
	}
	o.change(func() { o.table.Reported(report, o.since()) })
}
