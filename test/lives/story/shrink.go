package story

import "slices"

// Shrink removes steps from a story for as long as the story still fails. It returns a story that
// needs each of its steps.
//
// The function fails runs a story, which takes seconds. So Shrink first removes large stretches, and
// never runs the same story twice.
func Shrink(s Story, fails func(Story) bool) Story {
	passed := map[string]bool{}

	for stretch := max(len(s)/3, 1); ; stretch = max(stretch/2, 1) {
		before := len(s)

		// Later steps depend on earlier ones, so the end is more likely to be unnecessary.
		for end := len(s); end > 0; end -= stretch {
			shorter := slices.Concat(s[:max(end-stretch, 0)], s[end:])
			if passed[shorter.String()] {
				continue
			}

			if fails(shorter) {
				s = shorter
			} else {
				passed[shorter.String()] = true
			}
		}

		if stretch == 1 && len(s) == before {
			return s
		}
	}
}
