package warning

import "slices"

// Merge returns a list with further problems, the worst first. Problems with the same code and subject have one
// cause, so the first of them gets the details of the others. Merge does not change its arguments.
func Merge(list []Problem, more ...Problem) (merged []Problem) {
	for _, p := range slices.Concat(list, more) {
		at := slices.IndexFunc(merged, func(q Problem) bool { return q.Code == p.Code && q.Subject == p.Subject })
		if at < 0 {
			merged = append(merged, p)
			continue
		}

		first := &merged[at]
		first.Details = slices.Concat(first.Details, p.Details)
		first.Affected += p.Affected
		first.Events += p.Events
	}

	slices.SortStableFunc(merged, func(a, b Problem) int { return b.Severity.Rank() - a.Severity.Rank() })
	return merged
}
