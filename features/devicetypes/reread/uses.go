package reread

import (
	"hash/crc32"
	"maps"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/hub/pastsql"
)

// timeField stands for the time of measurement among the names of fields.
const timeField = "$time"

// Uses implements [pastsql.Types].
func (s *Service) Uses(reads func(field string) bool) (uses []pastsql.TypeUse) {
	records := s.records.Get()
	for _, t := range s.Catalog.Refresh().Entries {
		use := pastsql.TypeUse{Name: t.Name, Drivers: driverHashes(&t.Type, reads)}

		// A query that reads no field can still count the readings.
		found := records[t.Name].Stale
		matters := found.Fields == nil || slices.ContainsFunc(found.Fields, reads) || slices.Contains(found.Fields, timeField)
		if !found.Arrived.IsZero() && matters {
			use.Arrived, use.Measured = found.Arrived.Span(), found.Measured.Span()
			if !found.isOfAny() {
				use.Devices = found.Devices
			}
		}
		uses = append(uses, use)
	}
	return uses
}

// driverHashes returns [pastsql.TypeUse.Drivers]. It returns nil if the query reads no field of the type.
func driverHashes(t *definition.Type, reads func(field string) bool) (hashes []uint32) {
	var fields []any
	for _, f := range t.Fields {
		if reads(f.Name) {
			fields = append(fields, f.Name, f.Kind, f.Min, f.Max)
		}
	}
	if fields == nil {
		return nil
	}

	drivers := t.Drivers
	if len(drivers) == 0 { // the fields are then the members of the same names
		drivers = []definition.Driver{{}}
	}
	for _, d := range drivers {
		d.Write = nil // it changes no reading
		d.Select = maps.Clone(d.Select)
		maps.DeleteFunc(d.Select, func(field, _ string) bool { return !reads(field) })
		hashes = append(hashes, crc32.ChecksumIEEE(rest.Marshal([]any{fields, d})))
	}
	return hashes
}
