//go:build lives

package lives

import (
	"slices"

	"github.com/gemello/gemello/test/lives/model"
)

// knownFault is a fault of the product that is not fixed yet. Its story is stories/NAME.txt, which must
// still fail. To remove an entry, fix the fault: the story then stays as a regression test.
type knownFault struct {
	name string

	// excuses reports whether the fault explains a finding. The condition must be as narrow as possible,
	// because it also hides any other fault that meets the condition.
	excuses func(l *life, f *finding) bool
}

// knownFaults lists the special cases first, because a finding counts for the first entry that excuses it.
func knownFaults() []knownFault {
	return []knownFault{
		{"deleted-meter-keeps-wrong-scale", wrongRow(func(p *model.Past, _ *finding) bool {
			return slices.ContainsFunc(p.Readings(), func(r model.Reading) bool { return p.IsOrphan(r) && !p.Due(r).Equal(r.Stored) })
		})},
		{"rows-await-a-reread", wrongRow(func(p *model.Past, _ *finding) bool {
			return slices.ContainsFunc(p.Readings(), func(r model.Reading) bool { return !p.Due(r).Equal(r.Stored) })
		})},
		{"edited-query-mixes-rows", wrongRow(func(p *model.Past, _ *finding) bool {
			return slices.ContainsFunc(p.Events(model.Edited), func(e model.Event) bool { return !p.IsRepairedAfter(e) })
		})},
		{"restore-loses-results", wrongRow(func(p *model.Past, _ *finding) bool {
			return slices.ContainsFunc(p.Events(model.Restored), func(e model.Event) bool { return !p.IsRepairedAfter(e) })
		})},
	}
}

func wrongRow(condition func(*model.Past, *finding) bool) func(*life, *finding) bool {
	return func(_ *life, f *finding) bool { return f.Rule == honest && f.row != nil && condition(f.row, f) }
}

func (l *life) knownFaultOf(f *finding) string {
	for _, k := range knownFaults() {
		if k.excuses(l, f) {
			return k.name
		}
	}
	return ""
}
