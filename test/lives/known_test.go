//go:build lives

package lives

// knownFault is a fault of the product that is not fixed yet. Its story is stories/NAME.txt, which must
// still fail. To remove an entry, fix the fault: the story then stays as a regression test.
type knownFault struct {
	name string

	// excuses reports whether the fault explains a finding. The condition must be as narrow as possible,
	// because it also hides any other fault that meets the condition.
	excuses func(l *life, f *finding) bool
}

// knownFaults lists special cases before general ones, because a finding counts for the first entry that
// excuses it.
func knownFaults() []knownFault { return nil }

func (l *life) knownFaultOf(f *finding) string {
	for _, k := range knownFaults() {
		if k.excuses(l, f) {
			return k.name
		}
	}
	return ""
}
