package intake

import (
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/windows"
)

var (
	_ registry.FieldLister = (*Intake)(nil)
	_ registry.Judge       = (*Intake)(nil)
)

var valueKinds = map[definition.Kind]windows.Kind{
	definition.Number: windows.Float, definition.Integer: windows.Bigint, definition.Boolean: windows.Bit,
	definition.Text: windows.String, definition.Point: windows.Record,
}

// Fields implements [registry.FieldLister].
func (in *Intake) Fields() (all []registry.TypeField) {
	for _, e := range in.o.Types().Entries {
		for _, f := range e.Fields {
			all = append(all, registry.TypeField{Name: f.Name, Kind: valueKinds[f.Kind]})
		}
	}
	return all
}

// Freshness implements [registry.Judge].
func (in *Intake) Freshness() query.Freshness {
	_, stamp := in.o.Now() // values have the log's time
	return query.Freshness{Now: stamp, Types: in.o.Types().Limits, Conditions: true}
}
