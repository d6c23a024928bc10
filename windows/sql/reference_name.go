package sql

import "slices"

// isReference reports whether a join reads reference data.
func (u *compilation) isReference(j *join) bool {
	return slices.ContainsFunc(u.o.References, func(name string) bool { return equalNames(name, j.item.name) })
}
