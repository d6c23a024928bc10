package past

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/internal/pause"
)

const (
	dailyQuery = "SELECT deviceId, System.Timestamp() AS windowEnd, COUNT(*) AS n, AVG(temperature) AS mean INTO daily " +
		"FROM devices TIMESTAMP BY $time GROUP BY deviceId, TumblingWindow(day, 1)"
	repairsPath = "/pipelines/daily/repairs"
	repairPoll  = 250 * time.Millisecond
)

// compareRepairs fills a pipeline from the history. It then measures the node's CPU time for a repair of all
// days, and for the repairs of single devices' days.
func (r *run) compareRepairs(ctx context.Context) error {
	n, err := r.startNode(ctx)
	if err != nil {
		return err
	}
	defer n.Close()
	definition := fmt.Appendf(nil, `{"query":%q,"delay":"1s","repair":"%dd"}`, dailyQuery, r.Days)
	if err := n.Call(ctx, http.MethodPut, "/pipelines/daily", definition, nil); err != nil {
		return fmt.Errorf("cannot apply the pipeline: %w", err)
	}
	filled, fillCPU, err := r.repairAll(ctx, n, repairsPath)
	if err != nil {
		return err
	}
	if err := n.MergeHistory(ctx); err != nil {
		return err
	}
	again, allCPU, err := r.repairAll(ctx, n, repairsPath)
	if err != nil {
		return err
	}
	if rows := int64(r.Devices) * int64(r.Days); filled.Added < rows || again.Unchanged != filled.Added {
		return fmt.Errorf("the first repair should add %d rows and the second should change none, but their results are %+v and %+v", rows, filled, again)
	}
	before := n.CPU()
	for round := range r.Rounds {
		if err := r.repairOne(ctx, n, round); err != nil {
			return err
		}
	}
	oneCPU := (n.CPU() - before).Seconds() / float64(r.Rounds)
	n.Close()
	firstCPU, err := r.repairAfterStart(ctx)
	if err != nil {
		return err
	}
	bench.Report(r.out, r.name("repair"), 1, fillCPU, "fill-cpu-s", allCPU, "all-days-cpu-s", oneCPU, "device-day-cpu-s", firstCPU, "after-start-cpu-s")
	// The cheaper of the two repairs of all days counts, so that a slow comparison cannot improve the ratio.
	whole := min(fillCPU, allCPU)
	fmt.Fprintf(r.out, "REPORT\treadings=%d\trounds=%d\tdevice_day_vs_all_days=%.4f\tafter_start_vs_all_days=%.4f\n",
		r.fleet.readings(), r.Rounds, oneCPU/whole, firstCPU/whole)
	return nil
}

// repairAfterStart returns the CPU seconds of a node's first repair, which must also find out where the log
// has the rows of each window.
func (r *run) repairAfterStart(ctx context.Context) (float64, error) {
	n, err := r.startNode(ctx)
	if err != nil {
		return 0, err
	}
	defer n.Close()
	if err := n.Rest(ctx); err != nil {
		return 0, err
	}
	before := n.CPU()
	err = r.repairOne(ctx, n, r.Rounds)
	return (n.CPU() - before).Seconds(), err
}

// repairAll requests a repair of all days at a pipeline's path, and returns its result and its CPU time in seconds.
func (r *run) repairAll(ctx context.Context, n *bench.Node, path string) (pipelineapi.RepairResult, float64, error) {
	before := n.CPU()
	var repair pipelineapi.Repair
	err := n.Call(ctx, http.MethodPost, path, fmt.Appendf(nil, `{"from":%q}`, r.fleet.start.Format(time.RFC3339)), &repair)
	for err == nil && repair.State == pipelineapi.RepairRunning {
		pause.For(ctx, repairPoll) // the call fails once ctx has ended
		err = n.Call(ctx, http.MethodGet, path+"/"+repair.ID, nil, &repair)
	}
	if err == nil && repair.State != pipelineapi.RepairDone {
		err = fmt.Errorf("the repair of all days has ended in the state %s: %s", repair.State, repair.Cause)
	}
	return repair.RepairResult, (n.CPU() - before).Seconds(), err
}

// repairOne imports a reading into the middle of the range, and waits until the node has changed its row.
func (r *run) repairOne(ctx context.Context, n *bench.Node, round int) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	at := r.fleet.start.AddDate(0, 0, r.Days/2+1).Add(-time.Second)
	reading := fmt.Appendf(nil, `{"readings":[{"deviceId":%q,"time":%q,"body":{"temperature":%d}}]}`, DeviceID(round*7919%r.Devices), at.Format(time.RFC3339), round)
	err := n.Call(ctx, http.MethodPost, "/history/import", reading, nil)
	var status pipelineapi.RepairStatus
	for err == nil && status.Changed <= int64(round) {
		pause.For(ctx, repairPoll)
		err = n.Call(ctx, http.MethodGet, repairsPath, nil, &status)
	}
	if err != nil {
		return fmt.Errorf("an imported reading has not changed its row, and the repairs report %+v: %w", status, err)
	}
	return nil
}
