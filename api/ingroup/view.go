package ingroup

import (
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
)

// HubModule is the module in whose twin a gateway reports the devices that are connected to it.
const HubModule = "$edgeHub"

// View decides what one request may show. It asks about each device once, and is not safe for concurrent
// use. A nil View shows everything.
type View struct {
	group   *group.Group
	has     func(deviceID string) (bool, error)
	decided map[string]bool
}

// NewView returns the view of a group, or nil if g is nil. has reports whether a device is in the group.
func NewView(g *group.Group, has func(deviceID string) (bool, error)) *View {
	if g == nil {
		return nil
	}
	return &View{group: g, has: has, decided: map[string]bool{}}
}

// Shows reports whether a device is in the group.
func (v *View) Shows(deviceID string) (bool, error) {
	if v == nil {
		return true, nil
	}
	shown, known := v.decided[deviceID]
	if known {
		return shown, nil
	}
	shown, err := v.has(deviceID)
	if err != nil {
		return false, err
	}
	v.decided[deviceID] = shown
	return shown, nil
}

// showsScope reports whether a text is anything but the scope of a gateway outside the group.
func (v *View) showsScope(scope string) (bool, error) {
	if gateway, ok := device.ScopeOwner(scope); ok {
		return v.Shows(gateway)
	}
	return true, nil
}

// shownScopes returns the scopes that may be shown, and leaves its argument alone.
func (v *View) shownScopes(scopes []string) (shown []string, err error) {
	for _, scope := range scopes {
		if ok, err := v.showsScope(scope); err != nil {
			return nil, err
		} else if ok {
			shown = append(shown, scope)
		}
	}
	return slices.Clip(shown), nil
}

// HideParents removes the parents that are outside the group from a copy of an identity.
func (v *View) HideParents(id *device.Identity) error {
	if v == nil {
		return nil
	}
	shown, err := v.showsScope(id.DeviceScope)
	if err != nil {
		return err
	}
	if !shown {
		id.DeviceScope = ""
	}
	id.ParentScopes, err = v.shownScopes(id.ParentScopes)
	return err
}

// HideOthers removes what a copy of a twin says about devices that may be outside the group.
func (v *View) HideOthers(d *device.Document) error {
	if v != nil && d.Identity.ModuleID == HubModule {
		t := &d.Twin
		version, reportedVersion := t.Version, t.Reported.Version
		if _, err := t.ApplyReported([]byte(`{"clients":null,"clientCount":null}`), lastUpdated(&t.Reported)); err != nil {
			return err
		}
		t.Version, t.Reported.Version = version, reportedVersion
	}
	return v.HideParents(&d.Identity)
}

func lastUpdated(s *device.Section) time.Time {
	metadata, _ := s.View().Member("$metadata", false)
	_, text := metadata.Member("$lastUpdated", false)
	var at time.Time
	_ = at.UnmarshalJSON([]byte(text)) // the zero time stands for never
	return at
}
