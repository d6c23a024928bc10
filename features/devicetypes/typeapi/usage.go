package typeapi

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/intake"
)

// maxExamples is how many devices a problem names.
const maxExamples = 3

// Usage says how a type has been used since it was last changed, as far as the running nodes know.
type Usage struct {
	Drivers []DriverUsage `json:"drivers"`
	// Unmatched counts the devices for whose last message no driver's condition held.
	Unmatched int       `json:"unmatched"`
	Problems  []Problem `json:"problems"`
	// MissingNodes did not answer, so the counts lack their devices.
	MissingNodes []string `json:"missingNodes,omitempty"`
}

// DriverUsage counts the devices whose last message within a day was read by one driver.
type DriverUsage struct {
	// When is left out for a user who is limited to some devices.
	When    string `json:"when,omitempty"`
	Format  string `json:"format"`
	Devices int    `json:"devices"`
}

// Problem sums up one kind of problem in one field.
type Problem struct {
	Kind     device.ProblemKind `json:"kind"`
	Field    string             `json:"field,omitempty"`
	Count    int64              `json:"count"`
	Examples []Example          `json:"examples"` // the newest first
}

// Example is the latest problem of one device.
type Example struct {
	Device string    `json:"device,omitempty"` // empty if the node has too many problems to name the device
	Value  string    `json:"value"`
	Time   time.Time `json:"time"`
}

func (h *handler) usage(ctx context.Context, c *rest.Call, e *catalog.Entry) (Usage, error) {
	u := Usage{Drivers: []DriverUsage{}, Problems: []Problem{}}
	if e.Compiled == nil {
		return u, nil
	}
	u.Drivers = make([]DriverUsage, e.Compiled.DriverCount())
	u.Drivers[0].Format = "json"
	for i := range e.Drivers {
		if u.Drivers[i].Format = e.Drivers[i].Format.String(); c.Group == nil {
			u.Drivers[i].When = e.Drivers[i].When
		}
	}
	visible := func(string, time.Time) bool { return true }
	if c.Group != nil {
		members, err := h.Groups.Watch(ctx, c.Group)
		if err != nil {
			return u, err
		}
		defer members.Close()
		visible = func(sender string, at time.Time) bool { return group.Owns(members, device.ParseRef(sender).Device, at) }
	}
	reports, missing := h.Reports(ctx, e)
	if c.Group == nil {
		u.MissingNodes = missing
	}
	u.countDevices(reports, visible, c.Group == nil)
	u.addProblems(reports, visible)
	return u, nil
}

// countDevices counts each device once, for the node that has its newest message.
func (u *Usage) countDevices(reports []intake.Report, visible func(string, time.Time) bool, unnamed bool) {
	add := func(driver, n int) {
		if driver == 0 {
			u.Unmatched += n
		} else if driver <= len(u.Drivers) {
			u.Drivers[driver-1].Devices += n
		}
	}
	last := map[string]intake.SenderRow{}
	for _, r := range reports {
		for _, s := range r.Senders {
			if s.Time >= last[s.Sender].Time && visible(s.Sender, time.UnixMilli(s.Time)) {
				last[s.Sender] = s
			}
		}
		for driver, n := range r.More {
			if unnamed {
				add(driver, n)
			}
		}
	}
	for _, s := range last {
		add(s.Driver, 1)
	}
}

func (u *Usage) addProblems(reports []intake.Report, visible func(string, time.Time) bool) {
	var rows []intake.ProblemRow
	for _, r := range reports {
		rows = append(rows, r.Problems...)
	}
	slices.SortFunc(rows, func(a, b intake.ProblemRow) int {
		return cmp.Or(cmp.Compare(a.Field, b.Field), cmp.Compare(a.Kind, b.Kind), b.Last.Compare(a.Last), cmp.Compare(a.Sender, b.Sender))
	})
	for _, row := range rows {
		if !visible(row.Sender, row.First) {
			continue
		}
		if n := len(u.Problems); n == 0 || u.Problems[n-1].Kind != row.Kind || u.Problems[n-1].Field != row.Field {
			u.Problems = append(u.Problems, Problem{Kind: row.Kind, Field: row.Field})
		}
		p := &u.Problems[len(u.Problems)-1]
		if p.Count += row.Count; len(p.Examples) < maxExamples {
			p.Examples = append(p.Examples, Example{row.Sender, row.Example, row.Last.UTC().Truncate(time.Millisecond)})
		}
	}
	slices.SortStableFunc(u.Problems, func(a, b Problem) int { return cmp.Compare(b.Count, a.Count) })
}
