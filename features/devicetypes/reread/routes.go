package reread

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// The limits of a request.
const maxForced, maxRequestBytes = 100, 16 << 10

// Request starts a job.
type Request struct {
	From         pastsql.TimeText `json:"from"`
	DryRun       bool             `json:"dryRun"`
	PresentTwins bool             `json:"presentTwins"`
	// Devices limits the job to the messages of some devices, and takes those whatever type has read them.
	Devices []string `json:"devices,omitempty"`
}

// Routes returns the admin routes.
func (s *Service) Routes() []rest.Route {
	return []rest.Route{
		{Method: "POST", Path: "types/{name}/reread", Name: "start_reread", Right: users.Operate, Handle: s.start},
		{Method: "GET", Path: "types/{name}/reread", Name: "get_reread", Right: users.ReadHub, Handle: s.get},
		{Method: "DELETE", Path: "types/{name}/reread", Name: "cancel_reread", Right: users.Operate, Handle: s.cancel},
	}
}

func (s *Service) start(ctx context.Context, c *rest.Call) error {
	var q Request
	if err := c.Decode(maxRequestBytes, &q); err != nil {
		return err
	}
	if err := s.checkDevices(&q); err != nil {
		return err
	}
	types, err := s.Catalog.Load(ctx)
	if err != nil {
		return err
	}
	t := types.Named(c.Path[3])
	if t == nil {
		return catalog.NotFound(c.Path[3])
	}
	if t.Err != nil {
		return t.Err
	}
	times, err := pastsql.ParseRange(cmp.Or(string(q.From), "0"), "", s.Past.Now())
	if err != nil {
		return err
	}
	if !q.DryRun {
		times.Until += windows.Ticks(settleTime)
	}
	status := Status{ID: rand.Text(), State: Running, DryRun: q.DryRun, PresentTwins: q.PresentTwins, Devices: q.Devices, Counts: map[string]int64{}}
	return s.change(ctx, c, "start", http.StatusAccepted, func(r *record) error {
		if r.Job.State == Running {
			return fmt.Errorf("%w: the type is already being reread; wait, or run '%s'", rest.ErrConflict, shellword.Gemello("type", "reread").Operands(t.Name).With("--cancel"))
		}
		r.Job = job{Status: status, Meaning: meaningOf(t), Left: history.PeriodOf(times.Span)}
		return nil
	})
}

// checkDevices sorts the devices of a request.
func (s *Service) checkDevices(q *Request) error {
	switch {
	case q.Devices == nil:
		return nil
	case len(q.Devices) == 0 || len(q.Devices) > maxForced:
		return fmt.Errorf("%w: name 1 to %d devices", device.ErrArgument, maxForced)
	}

	slices.Sort(q.Devices)
	q.Devices = slices.Compact(q.Devices)

	for _, id := range q.Devices {
		if err := device.ValidID(id); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) cancel(ctx context.Context, c *rest.Call) error {
	return s.change(ctx, c, "cancel", http.StatusOK, func(r *record) error {
		if r.Job.State != Running {
			return fmt.Errorf("%w: no reread of the type %.64q is running", device.ErrNoObject, c.Path[3])
		}
		r.Job.State = Canceled
		r.Job.Error = ""
		return nil
	})
}

func (s *Service) change(ctx context.Context, c *rest.Call, action string, status int, change func(*record) error) error {
	audit := device.SettingChange{Setting: prefix + c.Path[3], Action: action, Object: "types/" + c.Path[3] + "/reread", Audit: c.Audit}
	if err := s.update(ctx, c.Path[3], &audit, change); err != nil {
		return err
	}
	return c.Reply(status, rest.Marshal(s.Status(c.Path[3])))
}

func (s *Service) get(ctx context.Context, c *rest.Call) error {
	if err := s.Settings.CatchUpShared(ctx); err != nil {
		return err
	}
	if status := s.Status(c.Path[3]); status.ID != "" {
		return c.Reply(http.StatusOK, rest.Marshal(status))
	}
	return fmt.Errorf("%w: the type %.64q has never been reread", device.ErrNoObject, c.Path[3])
}

var outcomeTexts = []struct{ outcome, text string }{
	{Changed, "changed"},
	{Unmatched, "changed to no fields, because no driver's condition holds"},
	{Same, "unchanged"},
	{KeptImported, "kept, because they were imported without --raw"},
	{KeptFailed, "kept, because the driver or its decoder fails"},
	{KeptTwin, "kept, because the twin may have changed since (see --present-twins)"},
	{KeptEarlier, "kept, because they are older than their device"},
	{KeptType, "kept, because their device had another type then (if that was a mistake, see --device)"},
}

// Status returns the last job of a type, with its counts in words. The status is zero if there is no job.
func (s *Service) Status(name string) Status {
	j := s.records.Get()[name].Job
	if j.ID == "" {
		return Status{}
	}
	lines := []string{fmt.Sprintf("%s (%d%%)", j.State, j.Percent)}
	if j.DryRun {
		lines[0] += "; this dry run only counts what would be changed"
	}
	for _, o := range outcomeTexts {
		if n := j.Counts[o.outcome]; n > 0 || o.outcome == Changed {
			lines = append(lines, fmt.Sprintf("messages %s: %d", o.text, n))
		}
	}
	if j.Devices != nil && j.State == Done && len(j.Counts) == 0 {
		lines = append(lines, "those devices have no stored messages in the range; check the spelling")
	}
	lines = append(lines, j.lostLines()...)
	if !j.Changed.IsZero() && !j.DryRun {
		lines = append(lines, s.Rewriter.RepairAdvice(j.Changed.Span())...)
	}
	j.Notes = slices.Concat(lines, j.Notes)
	return j.Status
}
