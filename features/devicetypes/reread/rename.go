package reread

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
)

// checkedRows limits the cost of checkRename. A rename changes most rows, so the first rows show it.
const checkedRows = 1000

// checkRename ends the job if it renames a field of a row while a pipeline with the setting repair reads only the
// old name. The repairs that follow the job would overwrite that pipeline's correct rows with NULL.
func (a *attempt) checkRename(row *history.Row) error {
	if len(a.followers) == 0 || a.Counts[Changed] > checkedRows {
		return nil
	}
	stored, fresh, t := namesOf(a.stored(row)), namesOf(a.readings), a.types.Named(a.name)
	isLost := func(name string) bool { return stored[name] && !fresh[name] && t.Field(name) == nil }
	isNew := func(name string) bool { return fresh[name] && !stored[name] }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(fresh)), isNew) {
		return nil
	}
	for _, pipeline := range slices.Sorted(maps.Keys(a.followers)) {
		read := a.followers[pipeline]
		if i := slices.IndexFunc(read, isLost); i >= 0 && !slices.ContainsFunc(read, isNew) {
			return fmt.Errorf("the pipeline %s reads the field %s, which the reread would remove, so repairs would overwrite correct rows; "+
				"make the pipeline read the new field, and then start another reread%.0w", pipeline, read[i], rest.ErrConflict)
		}
	}
	return nil
}

// namesOf returns the names of the members of readings, in lower case.
func namesOf(all device.Readings) map[string]bool {
	names := map[string]bool{}
	for _, values := range valuesOf(all) {
		for name := range values {
			names[strings.ToLower(name)] = true
		}
	}
	return names
}
