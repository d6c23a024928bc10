package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mapping"
)

// exportWait is how long an export waits for the changes of other nodes.
const exportWait = 5 * time.Second

// Assignments implements [api.SensorMoves]. It includes the assignments that have outlived their rules.
func (s *Store) Assignments(ctx context.Context) (all []api.SensorAssignment) {
	ctx, cancel := context.WithTimeout(ctx, exportWait)
	defer cancel()
	_ = s.catchUp(ctx) // an export must also work during an outage of the log, in which nothing changes

	for a := range s.latest().sensors.all() {
		if a.Generation != "" {
			all = append(all, api.SensorAssignment{DeviceID: a.DeviceID, Rule: a.Rule, Name: a.Name, Via: a.Via, Created: a.Created})
		}
	}
	return all
}

// Awaits reports whether a rule has sensors once it is applied, as after an import.
func (s *Store) Awaits(r *Rule) bool {
	for a := range s.latest().sensors.all() {
		if a.Via == r.Via && a.Rule == r.Name {
			return true
		}
	}
	return false
}

// Restore implements [api.SensorMoves]. A rule needs its gateway, so a hub usually gets its devices before its
// rules. Each rule takes over its assignments when it is applied.
func (s *Store) Restore(ctx context.Context, all []api.SensorAssignment, overwrite bool, by device.Audit) ([]api.SensorOutcome, error) {
	if err := s.catchUp(ctx); err != nil {
		return nil, err
	}

	wanted, unbound := make([]Assignment, len(all)), make([]error, len(all))
	for i := range all {
		wanted[i], unbound[i] = s.bind(ctx, &all[i])
		if errors.Is(unbound[i], device.ErrUnavailable) || errors.Is(unbound[i], device.ErrBusy) || ctx.Err() != nil {
			return nil, cmp.Or(unbound[i], ctx.Err())
		}
	}

	outcomes := make([]api.SensorOutcome, len(all))
	err := s.change(ctx, by, func(x *index) ([]settings.Entry, error) {
		r := newRestoration(x, overwrite, by)
		for i := range wanted {
			outcomes[i] = api.SensorOutcome{Refusal: unbound[i]}
			if unbound[i] == nil {
				outcomes[i] = r.add(wanted[i])
			}
		}
		return r.entries, nil
	})
	if errors.Is(err, ErrWritesRemain) { // Run tries again
		err = nil
	}
	return outcomes, err
}

// bind returns an assignment with the present generations of its device and its gateway.
func (s *Store) bind(ctx context.Context, in *api.SensorAssignment) (Assignment, error) {
	a := Assignment{Rule: in.Rule, Name: in.Name, DeviceID: in.DeviceID, Via: in.Via, Created: in.Created}
	switch {
	case !validName.MatchString(a.Rule):
		return a, fmt.Errorf("%w: %.70q cannot be the name of a sensor rule", device.ErrArgument, a.Rule)
	case a.Name == "" || len(a.Name) > mapping.MaxName:
		return a, fmt.Errorf("%w: the name of a sensor must have 1 to %d bytes", device.ErrArgument, mapping.MaxName)
	case a.DeviceID == a.Via:
		return a, fmt.Errorf("%w: a gateway cannot be its own sensor", device.ErrArgument)
	}

	own, err := s.node.Identity(ctx, device.Ref{Device: a.DeviceID})
	if err != nil {
		return a, err
	}
	a.Generation = own.Identity.GenerationID

	if IsLogin(a.Via) {
		a.ViaGeneration = s.LoginGeneration(a.Via)
		if a.ViaGeneration == "" {
			return a, fmt.Errorf("the gateway %.128q does not exist; create it with 'gemello mqtt logins set', and repeat the import%.0w", a.Via, device.ErrNoObject)
		}
		return a, nil
	}

	if err := device.ValidID(a.Via); err != nil {
		return a, err
	}
	via, err := s.node.Identity(ctx, device.Ref{Device: a.Via})
	if errors.Is(err, device.ErrNotFound) {
		err = fmt.Errorf("the gateway %s does not exist; import or create it, and repeat the import%.0w", a.Via, err)
	}
	a.ViaGeneration = via.Identity.GenerationID
	return a, err
}

// restoration is the change of the settings for some imported assignments.
type restoration struct {
	overwrite bool
	by        device.Audit
	entries   []settings.Entry

	// The assignments after the entries so far.
	ofDevice map[string]Assignment
	ofName   map[sensorName]string // device IDs
}

type sensorName struct{ via, rule, name string }

func (a Assignment) sensorName() sensorName { return sensorName{a.Via, a.Rule, a.Name} }

func newRestoration(x *index, overwrite bool, by device.Audit) *restoration {
	r := &restoration{overwrite: overwrite, by: by, ofDevice: map[string]Assignment{}, ofName: map[sensorName]string{}}
	for a := range x.sensors.all() {
		r.ofDevice[a.DeviceID], r.ofName[a.sensorName()] = a.Assignment, a.DeviceID
	}
	return r
}

func (r *restoration) add(a Assignment) api.SensorOutcome {
	refused := func(format string, args ...any) api.SensorOutcome {
		return api.SensorOutcome{Refusal: fmt.Errorf("%s%.0w", fmt.Sprintf(format, args...), rest.ErrConflict)}
	}

	old, isAssigned := r.ofDevice[a.DeviceID]
	holder := r.ofName[a.sensorName()]
	isTaken := holder != "" && holder != a.DeviceID
	switch {
	case old == a:
		return api.SensorOutcome{}
	case isAssigned && old.sensorName() != a.sensorName() && !r.overwrite:
		return refused("the device already is the sensor %.80q of the rule %s; add --update to replace that assignment", old.Name, old.Rule)
	case isTaken && !r.overwrite:
		return refused("the device %s already is the sensor %.80q; add --update to replace that assignment", holder, a.Name)
	case !isAssigned && !isTaken && len(r.ofDevice) >= MaxSensors:
		return refused("the hub already has %d sensors, which is the limit; delete one first", MaxSensors)
	}

	if isTaken { // a name must not get two devices
		r.entries = append(r.entries, r.ofDevice[holder].removal())
		delete(r.ofDevice, holder)
	}
	delete(r.ofName, old.sensorName())
	r.ofDevice[a.DeviceID], r.ofName[a.sensorName()] = a, a.DeviceID
	r.entries = append(r.entries, audited(a.entry(""), "assign", a.Rule+"/"+a.DeviceID, r.by)...)
	return api.SensorOutcome{Changed: true}
}
