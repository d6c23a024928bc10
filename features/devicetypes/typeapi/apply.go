package typeapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/advice"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/shellword"
)

const (
	// maxBody has room for the largest type as YAML in a JSON string, or for a type with samples.
	maxBody = 2 * typefile.MaxFile
	// maxItems has room for the fields, an expression of each driver for each field, and the samples' twins.
	maxItems = 50_000
	// adviceTimeout limits the device queries that look for ties.
	adviceTimeout = 5 * time.Second
)

// Source is a type in a request: either the members of a definition, or a YAML file.
type Source struct {
	definition.Type
	YAML string `json:"yaml,omitempty"`
}

// decode reads a request with a type, and calls use while the user holds a place for checking types.
// name is the default name of the type.
func (h *handler) decode(ctx context.Context, c *rest.Call, into any, s *Source, name string, use func(*driver.Type) error) error {
	var raw json.RawMessage
	if err := c.Decode(maxBody, &raw); err != nil {
		return err
	}
	if items, _ := jsonscan.Measure(raw); items > maxItems {
		return invalidf("the request has more than %d keys and list items", maxItems)
	}
	place, err := h.checks.Wait(ctx, share.FromContext(ctx), 1)
	if err != nil {
		return err
	}
	defer place.Release()
	s.Name = name
	if err := rest.DecodeJSON(raw, into); err != nil {
		return err
	}
	var t *driver.Type
	switch {
	case s.YAML != "" && s.Fields != nil:
		return invalidf("give either yaml or the members of a type")
	case s.YAML != "":
		t, err = typefile.Parse(name+".yaml", []byte(s.YAML), typefile.Options{Load: h.Engine.Load})
	default:
		t, err = driver.Build(&s.Type, h.Engine.Load)
	}
	if err != nil {
		return err
	}
	return use(t)
}

// Applied is the response to a request that stores a type.
type Applied struct {
	Name   string `json:"name"`
	Result string `json:"result"` // created, updated or unchanged
	// Readers names the pipelines and alarm rules that read a field which has changed.
	Readers  []string `json:"readers"`
	Warnings []string `json:"warnings"`
}

func (h *handler) put(ctx context.Context, c *rest.Call) error {
	var s Source
	return h.decode(ctx, c, &s, &s, nameOf(c), func(t *driver.Type) error {
		if t.Name != nameOf(c) {
			return invalidf("the body names the type %.70q, but the path names %.70q; use the same name in both", t.Name, nameOf(c))
		}
		effect, old, err := h.Catalog.Put(ctx, t.Type, c.Audit)
		if err != nil {
			return err
		}
		dryRun := resource.RequestOf(ctx).DryRun
		status, before := http.StatusOK, (*definition.Type)(nil)
		switch {
		case effect.Result == resource.Unchanged:
			before = t.Type // the stored type may spell out a default
		case old != nil:
			before = &old.Type
		case !dryRun:
			status = http.StatusCreated
		}
		running, rules := h.Readers()
		changed := advice.ChangedFields(before, t.Type)
		readers := advice.Readers(changed, running, rules)
		effect.Costs = readers
		if old != nil && len(changed) > 0 {
			effect.Costs = append(effect.Costs, "stored messages keep their readings until you run '"+shellword.Gemello("type", "reread").Operands(t.Name).String()+"'")
		}
		warnings := append(h.warnings(ctx, t, rules), advice.ChangedWrites(before, t.Type)...)
		if h.Rereads != nil && !dryRun {
			warnings = append(warnings, h.Rereads.Applied(ctx, t.Name, old)...)
		}
		return c.Reply(status, rest.Marshal(Applied{t.Name, effect.Result, append([]string{}, readers...), warnings}))
	})
}

// warnings returns the probable mistakes in a type.
func (h *handler) warnings(ctx context.Context, t *driver.Type, rules []alarm.Stored) []string {
	list := append([]string{}, t.Warnings...)
	for i := range rules {
		list = append(list, advice.ForRule(t.Type, &rules[i].Rule)...)
	}
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	own, err := h.findDevices(ctx, 1, t.Selector)
	if err == nil && len(own) == 0 && !h.awaitsDevices(ctx) {
		list = append(list, "no device matches the condition "+t.Devices+" yet")
	}
	for _, other := range h.Catalog.Current().Entries {
		if other.Name == t.Name || other.Priority != t.Priority || other.Compiled == nil {
			continue
		}
		var both string
		if other.Compiled.Selector.String() == t.Selector.String() {
			both = "the same devices"
		} else if len(own) == 0 {
			continue
		} else if ids, err := h.findDevices(ctx, 1, t.Selector, other.Compiled.Selector); err != nil {
			return append(list, "cannot check whether other types select the same devices: "+err.Error())
		} else if len(ids) > 0 {
			both = "the device " + ids[0]
		}
		if both != "" {
			list = append(list, fmt.Sprintf("the types %s and %s are tied: both select %s with the priority %d, so %s wins by its name; give one of them a higher priority",
				t.Name, other.Name, both, t.Priority, min(t.Name, other.Name)))
		}
	}
	return list
}

// awaitsDevices reports whether a type is likely to come before its devices, which is the right order.
func (h *handler) awaitsDevices(ctx context.Context) bool {
	if h.HasSensorRules != nil && h.HasSensorRules() { // the first message of a sensor creates its device
		return true
	}

	ids, err := h.findDevices(ctx, 1)
	return err == nil && len(ids) == 0
}

// findDevices returns the IDs of the first devices that all selectors select.
func (h *handler) findDevices(ctx context.Context, limit int, selectors ...*query.Query) (ids []string, _ error) {
	text, joint := "SELECT deviceId FROM devices", " WHERE ("
	for _, s := range selectors {
		if _, condition, ok := strings.Cut(s.String(), " WHERE "); ok {
			text, joint = text+joint+condition+")", " AND ("
		}
	}
	q, err := query.Parse(text)
	if err != nil {
		return nil, err
	}
	for next := new(query.Cursor); next != nil && len(ids) < limit; {
		page, err := h.Fleet.Query(ctx, q, *next, limit-len(ids))
		if err != nil {
			return nil, err
		}
		for _, row := range page.Rows {
			var d struct{ DeviceID string }
			if err := json.Unmarshal(row, &d); err != nil {
				return nil, fmt.Errorf("cannot read a row of a device query: %w", err)
			}
			ids = append(ids, d.DeviceID)
		}
		next = page.Next
	}
	return ids, nil
}
