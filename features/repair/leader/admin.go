package leader

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows/remark"
)

const (
	// describeTimeout bounds the delay that a missing leader adds to the list of pipelines.
	describeTimeout = time.Second
	// marksTimeout bounds each of the waits for the marks from before a request. Later marks only add doubt.
	marksTimeout = 3 * time.Second
)

// definition returns the stored definition of a pipeline, even if another node has only just stored it.
func (s *Service) definition(ctx context.Context, name string) (d pipeline.Definition, err error) {
	if err := s.o.Settings.CatchUpShared(ctx); err != nil {
		return d, err
	}
	value := s.o.Settings.Get(settings.Pipeline + name)
	if value == nil {
		return d, fmt.Errorf("%w: %.80q", catalog.ErrNoPipeline, name)
	}
	err = s.o.Settings.ParsePipeline(value, &d)
	return d, err
}

// Topics returns the topics that a pipeline reads or writes.
func (s *Service) Topics(ctx context.Context, name string) (topics []string, err error) {
	d, err := s.definition(ctx, name)
	if err != nil {
		return nil, err
	}
	for _, use := range sql.TopicUses(d.Query, sql.Options{Inputs: d.Inputs.Map(), Outputs: d.Outputs.Map()}) {
		topics = append(topics, use.Topic)
	}
	return topics, nil
}

func unrepairable(reason error) error {
	return fmt.Errorf("%w%.0w", reason, device.ErrArgument)
}

// Request is that of [pipelineapi.Repairs].
func (s *Service) Request(ctx context.Context, name string, wanted pipelineapi.RepairRequest, by device.Audit) (pipelineapi.Repair, error) {
	r := pipelineapi.Repair{ID: strings.ToLower(rand.Text()[:12]), RepairRequest: wanted, Created: s.now(), State: pipelineapi.RepairRunning}
	if err := setRange(&r); err != nil {
		return r, err
	}
	if err := s.checkPipeline(ctx, name, r.Accept); err != nil {
		return r, err
	}
	if r.Accept {
		if done, err := s.acceptRestore(ctx, name, &r, by); done || err != nil {
			return r, err
		}
	}
	if err := s.o.Pipelines.EnsureRepairsTopic(ctx); err != nil {
		return r, err
	}

	s.awaitLateReadings(ctx, name)

	action := "repair"
	switch {
	case r.Accept:
		action = "accept-rows"
	case r.DryRun:
		action = "try-repair"
	}
	status, err := s.askWithAudit(ctx, call{opRequest, name, r}, action, by)
	if err != nil {
		return r, err
	}

	if stored, found := requestIn(status, r.ID); found && r.Doubtful {
		r.Chain = stored.Chain
	}
	return r, nil
}

// awaitLateReadings gives a pipeline a moment to mark the readings that have just arrived. The request counts those
// readings, so their marks would otherwise put correct rows in doubt afterwards.
func (s *Service) awaitLateReadings(ctx context.Context, name string) {
	if p := s.known.Graph().Pipeline(name); p == nil || p.Repair == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, marksTimeout)
	defer cancel()
	s.o.Pipelines.AwaitRead(ctx, name)
}

// setRange completes and checks the range of a new request.
func setRange(r *pipelineapi.Repair) error {
	if r.Doubtful { // the leader sets the range
		r.From, r.To = r.Created, r.Created
		return nil
	}

	if r.To.IsZero() || r.To.After(r.Created) {
		r.To = r.Created
	}
	r.From = time.UnixMilli(max(r.From.UnixMilli(), 0)).UTC()
	r.To = r.To.UTC()
	if !r.From.Before(r.To) {
		return fmt.Errorf("%w: the range is empty; choose a 'from' that is in the past and before 'to'", device.ErrArgument)
	}
	return nil
}

// checkPipeline returns why a pipeline cannot take a request. Any table can be accepted, also that of a deleted pipeline.
func (s *Service) checkPipeline(ctx context.Context, name string, accepts bool) error {
	d, err := s.definition(ctx, name)
	switch {
	case accepts && errors.Is(err, catalog.ErrNoPipeline) && s.o.Settings.Has(settings.PipelineStamps+name):
		return nil
	case accepts || err != nil:
		return err
	}

	compiled, err := s.o.Compile(ctx, d)
	if err != nil {
		return unrepairable(err)
	}
	return s.checkResults(ctx, compiled.Plan)
}

// checkResults refuses a compacted result topic, in which all windows of a group share one key.
func (s *Service) checkResults(ctx context.Context, plan *sql.RepairPlan) error {
	for _, q := range plan.Outputs {
		kept, err := s.o.Past.Keeps(ctx, q.Into)
		if err == nil && kept.Compacted { // the repair itself reports a topic that cannot be read
			return unrepairable(fmt.Errorf("topic %s is compacted, so a repaired row would displace the newest window of its group; write to a topic without compaction", q.Into))
		}
	}
	return nil
}

// Cancel ends the request with an ID, or all requests of a pipeline if the ID is empty. When Cancel returns,
// those requests write no further rows.
func (s *Service) Cancel(ctx context.Context, name, id string, by device.Audit) error {
	if _, err := s.definition(ctx, name); err != nil {
		return err
	}
	_, err := s.askWithAudit(ctx, call{opCancel, name, pipelineapi.Repair{ID: id}}, "cancel-repair", by)
	return err
}

func (s *Service) askWithAudit(ctx context.Context, c call, action string, by device.Audit) (*pipelineapi.RepairStatus, error) {
	change := device.SettingChange{Setting: settings.Pipeline + c.Pipeline, Action: action, Object: "pipelines/" + c.Pipeline, Audit: by}
	if err := s.o.Settings.Audit(ctx, change); err != nil {
		return nil, err
	}
	status, err := s.ask(ctx, c)
	if err != nil {
		settings.AuditFailure(ctx, s.o.Settings.Audit, change)
	}
	return status, err
}

// Status returns the state of a pipeline's repairs. The caller must not change the result.
func (s *Service) Status(ctx context.Context, name string) (*pipelineapi.RepairStatus, error) {
	if _, err := s.definition(ctx, name); err != nil {
		return nil, err
	}
	return s.ask(ctx, call{Op: opStatus, Pipeline: name})
}

// Get returns a recent request. Once the request has ended, this node's queries see what it has done.
func (s *Service) Get(ctx context.Context, name, id string) (pipelineapi.Repair, error) {
	if err := s.checkPipeline(ctx, name, true); err != nil {
		return pipelineapi.Repair{}, err
	}
	status, err := s.ask(ctx, call{Op: opStatus, Pipeline: name})
	if err != nil {
		return pipelineapi.Repair{}, err
	}

	r, found := requestIn(status, id)
	switch {
	case !found:
		return r, fmt.Errorf("%w: the pipeline has no recent repair with the ID %.40q", device.ErrNoObject, id)
	case r.State == pipelineapi.RepairRunning:
		return r, nil
	}
	return r, s.o.Doubts.CatchUp(ctx)
}

func requestIn(status *pipelineapi.RepairStatus, id string) (pipelineapi.Repair, bool) {
	at := slices.IndexFunc(status.Requests, func(r pipelineapi.Repair) bool { return r.ID == id })
	if at < 0 {
		return pipelineapi.Repair{}, false
	}
	return status.Requests[at], true
}

// Describe is that of [pipelineapi.Repairs]. It adds no status while the leader moves to another node.
func (s *Service) Describe(ctx context.Context, list []pipelineapi.Pipeline) {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()

	s.o.Doubts.Describe(ctx, list)
	if !s.o.Pipelines.UsesRepairs() {
		return
	}

	a := s.attempt(ctx, call{Op: opStatus}, describeTimeout)
	for i := range list {
		p := &list[i]
		p.Repairs = a.Statuses[p.Name]
		if a.Failure != "" && p.Repair != "" {
			p.Repairs = &pipelineapi.RepairStatus{Problem: a.Failure}
		}
		if p.Repairs != nil { // a list shows only the first remark, which must not be a mere note
			p.Remarks = slices.Concat(schedule.Remarks(p.Repairs, s.now()), p.Remarks)
			p.Problems = warning.Merge(p.Problems, schedule.Problems(p.Name, p.Repairs, s.now())...)
		}
	}
}

// IsCorrected is that of [pipelineapi.Repairs].
func (s *Service) IsCorrected(c remark.Count) bool { return c.IsCorrected(s.o.Corrections) }
