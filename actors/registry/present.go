package registry

import (
	"context"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
)

// Judge is [Drivers] that know when latest values are stale.
type Judge interface {
	Drivers
	// Freshness returns the present time and the limits of the present types.
	Freshness() query.Freshness
}

// judge returns nil if the node runs without the feature for device types.
func (reg *Registry) judge() (j Judge) {
	if d := reg.drivers.Load(); d != nil {
		j, _ = (*d).(Judge)
	}
	return j
}

// Freshness returns the present time and the limits of the present types, or the zero value without types.
func (reg *Registry) Freshness() query.Freshness {
	if j := reg.judge(); j != nil {
		return j.Freshness()
	}
	return query.Freshness{}
}

// WithFreshness returns a query whose rows have the state of their latest values, if q asks for that state.
func (reg *Registry) WithFreshness(q *query.Query) *query.Query {
	j := reg.judge()
	if !q.Present || !q.ReadsLatest() || j == nil {
		return q
	}
	judged := *q
	judged.Freshness = j.Freshness
	return &judged
}

// Present returns the latest values of a device or module with their present state. The errors are those
// of Identity.
func (reg *Registry) Present(ctx context.Context, ref device.Ref) (latest.Present, error) {
	report, err := reg.Latest(ctx, ref)
	if err != nil {
		return latest.Present{}, err
	}
	f := reg.Freshness()
	if len(f.Types) == 0 {
		return report.At(f.Now, nil), nil
	}
	doc, err := reg.Twin(ctx, ref)
	if err != nil {
		return latest.Present{}, err
	}
	return report.At(f.Now, f.LimitsOf(query.TwinOf(ref.Device, &doc.Twin))), nil
}
