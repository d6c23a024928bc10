package leader

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// describeTimeout bounds the delay that a missing leader adds to the list of pipelines.
const describeTimeout = time.Second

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

// Request implements [pipelineapi.Repairs].
func (s *Service) Request(ctx context.Context, name string, wanted pipelineapi.RepairRequest, by device.Audit) (pipelineapi.Repair, error) {
	r := pipelineapi.Repair{ID: strings.ToLower(rand.Text()[:12]), RepairRequest: wanted, Created: s.now(), State: pipelineapi.RepairRunning}
	if r.To.IsZero() || r.To.After(r.Created) {
		r.To = r.Created
	}
	r.From = time.UnixMilli(max(r.From.UnixMilli(), 0)).UTC()
	r.To = r.To.UTC()
	if !r.From.Before(r.To) {
		return r, fmt.Errorf("%w: the range is empty; choose a 'from' that is in the past and before 'to'", device.ErrArgument)
	}

	d, err := s.definition(ctx, name)
	if err != nil {
		return r, err
	}
	compiled, err := s.o.Compile(ctx, d)
	if err != nil {
		return r, unrepairable(err)
	}
	if err := s.checkResults(ctx, compiled.Plan); err != nil {
		return r, err
	}

	if err := s.o.Pipelines.EnsureRepairsTopic(ctx); err != nil {
		return r, err
	}

	action := "repair"
	if r.DryRun {
		action = "try-repair"
	}
	return r, s.askWithAudit(ctx, call{opRequest, name, r}, action, by)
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
	return s.askWithAudit(ctx, call{opCancel, name, pipelineapi.Repair{ID: id}}, "cancel-repair", by)
}

func (s *Service) askWithAudit(ctx context.Context, c call, action string, by device.Audit) error {
	change := device.SettingChange{Setting: settings.Pipeline + c.Pipeline, Action: action, Object: "pipelines/" + c.Pipeline, Audit: by}
	if err := s.o.Settings.Audit(ctx, change); err != nil {
		return err
	}
	_, err := s.ask(ctx, c)
	if err != nil {
		settings.AuditFailure(ctx, s.o.Settings.Audit, change)
	}
	return err
}

// Status returns the state of a pipeline's repairs. The caller must not change the result.
func (s *Service) Status(ctx context.Context, name string) (*pipelineapi.RepairStatus, error) {
	if _, err := s.definition(ctx, name); err != nil {
		return nil, err
	}
	return s.ask(ctx, call{Op: opStatus, Pipeline: name})
}

// Get returns a recent request.
func (s *Service) Get(ctx context.Context, name, id string) (pipelineapi.Repair, error) {
	status, err := s.Status(ctx, name)
	if err != nil {
		return pipelineapi.Repair{}, err
	}
	for _, r := range status.Requests {
		if r.ID == id {
			return r, nil
		}
	}
	return pipelineapi.Repair{}, fmt.Errorf("%w: the pipeline has no recent repair with the ID %.40q", device.ErrNoObject, id)
}

// Describe implements [pipelineapi.Repairs]. It adds nothing while the leader moves to another node.
func (s *Service) Describe(ctx context.Context, list []pipelineapi.Pipeline) {
	if !s.o.Pipelines.UsesRepairs() {
		return
	}
	a := s.attempt(ctx, call{Op: opStatus}, describeTimeout)
	writers, _ := s.o.Pipelines.Repairables() // the caller has just read the same definitions

	for i := range list {
		p := &list[i]
		p.Remarks = append(s.writerRemarks(p, writers, a.Statuses), p.Remarks...)

		p.Repairs = a.Statuses[p.Name]
		if a.Failure != "" && p.Repair != "" {
			p.Repairs = &pipelineapi.RepairStatus{Problem: a.Failure}
		}
		if p.Repairs != nil {
			remarks, _ := schedule.Remarks(p.Repairs, s.now())
			p.Remarks = slices.Concat(remarks, p.Remarks) // a list shows only the first remark, which must not be a mere note
		}
	}
}

// writerRemarks names the pipelines further up a reader's chain that could not repair some windows.
func (s *Service) writerRemarks(reader *pipelineapi.Pipeline, writers []catalog.Repairable, statuses map[string]*pipelineapi.RepairStatus) (remarks []string) {
	seen := map[string]bool{reader.Name: true}
	for topics := append([]string{reader.Source}, reader.Sources...); len(topics) > 0; topics = topics[1:] {
		for i := range writers {
			w := &writers[i]
			if seen[w.Name] || !slices.Contains(w.Results, topics[0]) {
				continue
			}
			seen[w.Name] = true
			topics = append(topics, w.Sources...)

			if _, kept := schedule.Remarks(cmp.Or(statuses[w.Name], &pipelineapi.RepairStatus{}), s.now()); len(kept) > 0 {
				remarks = append(remarks, fmt.Sprintf("rows may be wrong or missing, because the pipeline %q, which writes topic %s, "+
					"could not repair some windows; see the warnings of that pipeline", w.Name, topics[0]))
			}
		}
	}
	return remarks
}
