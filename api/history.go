package api

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// Histories tells how twins came about.
type Histories interface {
	// TwinHistory calls visit for each change of a device, the oldest first. It
	// wraps device.ErrNoHistory when the log no longer holds the device's creation. whole
	// says that before the first change there was no such device.
	TwinHistory(ctx context.Context, id string, visit func(*device.TwinStep) error) (whole bool, err error)
}

// twinStepJSON is a step as it is answered.
type twinStepJSON struct {
	Time            time.Time       `json:"time"`
	Partition       int32           `json:"partition"`
	Offset          int64           `json:"offset"`
	Kind            string          `json:"kind"`
	Actor           string          `json:"actor,omitempty"`
	Credential      string          `json:"credential,omitempty"`
	Address         string          `json:"address,omitempty"`
	RequestID       string          `json:"requestId,omitempty"`
	Change          json.RawMessage `json:"change,omitempty"`
	Refused         string          `json:"refused,omitempty"`
	Version         int64           `json:"version,omitempty"`
	DesiredVersion  int64           `json:"desiredVersion,omitempty"`
	ReportedVersion int64           `json:"reportedVersion,omitempty"`
	tagDates
}

func stepLine(s *device.TwinStep) []byte {
	out := twinStepJSON{
		Time: s.Time, Partition: s.Partition, Offset: s.Offset, Kind: s.Kind,
		Actor: s.Audit.Actor, Credential: s.Audit.Credential, Address: s.Audit.Address, RequestID: s.Audit.RequestID,
		tagDates: tagDates{s.Since.UTC(), s.Until.UTC()},
	}
	if json.Valid(s.Body) {
		out.Change = s.Body
	}
	if s.Refused != nil {
		out.Refused = s.Refused.Error()
	}
	if d := s.Document; d != nil {
		out.Version, out.DesiredVersion, out.ReportedVersion = d.Twin.Version, d.Twin.Desired.Version, d.Twin.Reported.Version
	}
	return rest.Marshal(out)
}

// boundsOf parses the parameters from and to. A time that is not given is zero.
func boundsOf(q url.Values) (from, to time.Time, err error) {
	if from, err = rest.TimeOf(q, "from"); err != nil {
		return from, to, err
	}
	to, err = rest.TimeOf(q, "to")
	return from, to, err
}

// twinHistory streams the changes of a device.
func (a *Admin) twinHistory(_ context.Context, c *rest.Call) error {
	id, err := adminDevice(c)
	if err != nil {
		return err
	}
	from, to, err := boundsOf(c.R.URL.Query())
	if err != nil {
		return err
	}
	w := newLineWriter(c)
	_, err = a.twinSteps(c, id, func(step *device.TwinStep) error {
		if step.Time.Before(from) || (!to.IsZero() && step.Time.After(to)) {
			return nil
		}
		return w.line(stepLine(step))
	})
	return w.close(err)
}

// past finds the device as each of the conditions last held; they are asked of
// every change in order.
func (a *Admin) past(c *rest.Call, id string, conditions ...func(*device.TwinStep) bool) ([]*device.Document, error) {
	if a.o.Histories == nil {
		return nil, rest.ErrNotYet
	}
	place, err := take(c.R.Context(), a.pools.transfers)
	if err != nil {
		return nil, err
	}
	defer place.Release()
	found := make([]*device.Document, len(conditions))
	known := make([]bool, len(conditions))
	whole, err := a.twinSteps(c, id, func(step *device.TwinStep) error {
		for i, holds := range conditions {
			if holds(step) {
				found[i], known[i] = step.Document, true
			}
		}
		return nil
	})
	if err == nil && !whole && slices.Contains(known, false) {
		err = fmt.Errorf("the requested point in the device's history is older than the oldest record in the log%.0w", device.ErrNoHistory)
	}
	return found, err
}

func until(at time.Time) func(*device.TwinStep) bool {
	return func(s *device.TwinStep) bool { return at.IsZero() || !s.Time.After(at) }
}

// pastTwin answers with a twin as it was.
func (a *Admin) pastTwin(c *rest.Call, ref device.Ref) error {
	if ref.Module != "" {
		return rest.ErrNotYet
	}
	id := ref.Device
	q := c.R.URL.Query()
	if q.Has("at") && q.Has("version") {
		return fmt.Errorf("%w: the parameters 'at' and 'version' cannot be used together", device.ErrArgument)
	}
	var condition func(*device.TwinStep) bool
	if v := q.Get("version"); v != "" {
		n, err := strconv.ParseInt(v, 10, 64)
		if err != nil || n < 1 {
			return fmt.Errorf("%w: the parameter 'version' must be a positive number, not %.20q", device.ErrArgument, v)
		}
		condition = func(s *device.TwinStep) bool { return s.Document != nil && s.Document.Twin.Version == n }
	} else {
		at, err := rest.TimeOf(q, "at")
		if err != nil {
			return err
		}
		condition = until(at)
	}
	found, err := a.past(c, id, condition)
	if err != nil {
		return err
	}
	if found[0] == nil {
		return fmt.Errorf("%s did not exist at the requested time or version%.0w", id, device.ErrNotFound)
	}
	return a.replyTwin(c.R.Context(), c, *found[0])
}

// memberChange is one member that differs.
type memberChange struct {
	Path string `json:"path"` // JSON pointer
	From any    `json:"from,omitempty"`
	To   any    `json:"to,omitempty"`
}

// twinDiff answers with the members that differ between two times.
func (a *Admin) twinDiff(_ context.Context, c *rest.Call) error {
	id, err := adminDevice(c)
	if err != nil {
		return err
	}
	from, to, err := boundsOf(c.R.URL.Query())
	if err != nil {
		return err
	}
	if from.IsZero() {
		return fmt.Errorf("%w: the parameter 'from' is required", device.ErrArgument)
	}
	found, err := a.past(c, id, until(from), until(to))
	if err != nil {
		return err
	}
	changes := []memberChange{}
	for _, part := range []struct {
		path string
		of   func(*device.Twin) *device.Section
	}{
		{"/tags", func(t *device.Twin) *device.Section { return &t.Tags }},
		{"/properties/desired", func(t *device.Twin) *device.Section { return &t.Desired }},
		{"/properties/reported", func(t *device.Twin) *device.Section { return &t.Reported }},
	} {
		var sides [2]any
		for i, d := range found {
			if d == nil {
				continue
			}
			if err := json.Unmarshal(part.of(&d.Twin).AppendDocument(nil), &sides[i]); err != nil {
				return err
			}
		}
		changes = diffMembers(changes, part.path, sides[0], sides[1])
	}
	return c.Reply(200, rest.Marshal(struct {
		Changes []memberChange `json:"changes"`
	}{changes}))
}

// diffMembers appends the members that differ, in order of their names; nil is a
// side that has none.
func diffMembers(out []memberChange, path string, from, to any) []memberChange {
	x, xObject := from.(map[string]any)
	y, yObject := to.(map[string]any)
	if xObject && yObject || xObject && to == nil || from == nil && yObject {
		names := maps.Clone(x)
		if names == nil {
			names = map[string]any{}
		}
		maps.Copy(names, y)
		escape := strings.NewReplacer("~", "~0", "/", "~1")
		for _, name := range slices.Sorted(maps.Keys(names)) {
			out = diffMembers(out, path+"/"+escape.Replace(name), x[name], y[name])
		}
		return out
	}
	if reflect.DeepEqual(from, to) {
		return out
	}
	return append(out, memberChange{path, from, to})
}
