package devicetypes

import (
	"context"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/devicetypes/advice"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/importing"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
)

// Exports is what the feature offers to other features. The feature fills it in each time it opens.
// Before that, it behaves as if there were no types.
type Exports struct {
	types  *catalog.Catalog
	stored pastsql.Types
}

// Stored returns the service that applies types to stored messages, or nil before the feature is open.
func (e *Exports) Stored() pastsql.Types { return e.stored }

// RuleWarnings returns what could keep an alarm rule from seeing its values.
func (e *Exports) RuleWarnings(rule alarm.Rule) []string {
	if e.types == nil {
		return nil
	}
	return ruleWarnings(e.types.Current(), &rule)
}

// Fields returns the fields of all types, apart from points. A name may occur in several types.
func (e *Exports) Fields() []history.Field {
	if e.types == nil {
		return nil
	}
	return fields(e.types.Current())
}

// Units returns [alarm.Device.Units] for a device.
func (e *Exports) Units(deviceID string, twin *device.Twin) map[string]string {
	if e.types == nil {
		return nil
	}
	return units(e.types.Current().Of(deviceID, twin))
}

// ForImport returns the type of a device or module, or nil if it has none.
func (e *Exports) ForImport(ctx context.Context, deviceID string, twin *device.Twin) (*importing.Type, error) {
	if e.types == nil {
		return nil, nil
	}

	types, err := e.types.Load(ctx) // another node may have just stored the type
	if err != nil {
		return nil, err
	}
	if entry := types.Of(deviceID, twin); entry != nil {
		return &importing.Type{Type: entry.Type}, nil
	}
	return nil, nil
}

func ruleWarnings(types *catalog.Set, rule *alarm.Rule) (warnings []string) {
	for _, e := range types.Entries {
		warnings = append(warnings, advice.ForRule(&e.Type, rule)...)
	}
	return warnings
}

// fields returns the fields of all types that can have a column in the history.
func fields(types *catalog.Set) (all []history.Field) {
	for _, e := range types.Entries {
		for _, f := range e.Fields {
			if t := history.FieldTypeOf(string(f.Kind)); t != 0 {
				all = append(all, history.Field{Path: []string{f.Name}, Type: t})
			}
		}
	}
	return all
}

// units returns the units of a type, which may be nil, by the names of its fields in lower case.
func units(e *catalog.Entry) map[string]string {
	if e == nil {
		return nil
	}
	all := map[string]string{}
	for _, f := range e.Fields {
		all[strings.ToLower(f.Name)] = f.Unit
	}
	return all
}
