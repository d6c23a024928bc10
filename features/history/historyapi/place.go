package historyapi

import (
	"cmp"
	"context"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/history/budget"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql/past"
)

// Now implements pastsql.Service.
func (s *Service) Now() time.Time { return s.Options.Now() }

// Admit implements pastsql.Service.
func (s *Service) Admit(ctx context.Context, user users.User) (pastsql.Place, error) {
	p, err := s.admit(ctx, user)
	if err != nil {
		s.metrics.countQuery(ctx, err)
		return nil, err
	}
	return p, nil
}

func (s *Service) admit(ctx context.Context, user users.User) (*place, error) {
	grant, err := s.Budget.AdmitQuery(ctx)
	if err != nil {
		return nil, err
	}
	return s.newPlace(user, grant), nil
}

// Start implements pastsql.Service.
func (s *Service) Start(ctx context.Context, t pastsql.Task) (context.Context, pastsql.Place, error) {
	limited, p, err := s.start(ctx, &t)
	if err != nil {
		s.metrics.countQuery(ctx, err)
		return ctx, nil, err
	}
	return limited, p, nil
}

func (s *Service) start(ctx context.Context, t *pastsql.Task) (context.Context, *place, error) {
	admit := s.Budget.AdmitQuery
	if t.Queue {
		admit = s.Budget.QueueQuery
	}
	ctx, entry := s.Running.Add(share.NewContext(ctx, cmp.Or(t.Holder, api.HolderOf(t.User))), t)
	grant, err := admit(ctx)
	if err != nil {
		defer entry.Close()
		return nil, nil, cmp.Or(running.Stopped(ctx), err)
	}
	entry.Admitted()
	p := s.newPlace(t.User, grant)
	p.entry = entry
	return ctx, p, nil
}

func (s *Service) newPlace(user users.User, grant *budget.Grant) *place {
	p := &place{service: s, user: user, grant: grant}
	if user.Limited() {
		p.group = &groupScope{finder: s.Groups, condition: user.Devices}
	}
	return p
}

// place implements pastsql.Place.
type place struct {
	service *Service
	user    users.User
	grant   *budget.Grant
	group   *groupScope    // nil unless the user is limited
	entry   *running.Entry // nil for a place from Admit, except during Run
}

// Options implements pastsql.Place.
func (p *place) Options(twins bool) past.Options {
	g := p.grant
	o := past.Options{
		Reader:  permittedReader{p.service, p.user, p.group, g},
		Workers: g.Workers, MaxMemory: g.Memory, ScratchDir: g.Dir, MaxDisk: g.SortDisk, Pace: g.Pace,
		Logger: p.service.Logger, Declared: p.service.Declared, OtherTypes: p.service.OtherTypes,
	}
	if twins && p.user.MayInGroup(users.ReadHub) {
		twinMemory := o.MaxMemory / 4
		known := newTwins(p.service.Devices, twinMemory)
		o.Twin, o.Tags, o.MaxMemory = known.get, known.getOrRemains, o.MaxMemory-twinMemory
		if p.group != nil {
			o.Twin, o.Tags = p.group.twinsOnly(known.get), nil // a deleted device is in no group
		}
	}
	return o
}

// Run implements pastsql.Place.
func (p *place) Run(ctx context.Context, q *past.Query, r pastsql.Request) (stats past.Stats, err error) {
	if p.entry == nil { // no query may escape the time limit
		ctx, p.entry = p.service.Running.Add(ctx, &pastsql.Task{User: p.user, Origin: "hub"})
		p.entry.Admitted()
		defer func() {
			p.entry.Close()
			p.entry = nil
		}()
	}
	if err = p.service.Permit(p.user, q); err == nil {
		guarded, stop := p.group.guard(ctx)
		defer stop()
		stats, err = p.run(guarded, q, r)
		err = causeOf(guarded, err)
	}
	err = explain(ctx, err)
	p.service.metrics.countQuery(ctx, err)
	return stats, err
}

// run runs a query. The caller explains and counts the outcome, which may depend on further steps.
func (p *place) run(ctx context.Context, q *past.Query, r pastsql.Request) (past.Stats, error) {
	o := p.Options(q.ReadsTwin)
	o.From, o.To = r.Millis()
	o.Measured = r.Measured
	o.Limit = r.Limit
	o.SkipDamaged = r.SkipDamaged
	o.ByArrival, o.AllVersions, o.FromCondition = r.Arrival, r.AllVersions, r.FromCondition
	o.Row, o.Values, o.Warn = r.Row, r.Values, r.Warn
	o.Progress = func(progress past.Progress) {
		if p.entry.Report(progress); r.Progress != nil {
			r.Progress(progress)
		}
	}
	o.Functions = p.service.decoders.acquire()
	defer p.service.decoders.release()
	stats, err := q.Refresh(ctx, o, r.Memo)
	p.service.metrics.records.Add(float64(stats.Records))
	p.service.metrics.spilled.Add(float64(stats.SpilledBytes))
	return stats, err
}

// Explain implements pastsql.Place.
func (p *place) Explain(ctx context.Context, err error) error { return explain(ctx, err) }

// Release implements pastsql.Place.
func (p *place) Release() {
	p.entry.Close()
	p.group.close()
	p.grant.Release()
}
