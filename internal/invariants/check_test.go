package invariants

import "testing"

func TestAViolationPanicsUnlessAssertionsAreOff(t *testing.T) {
	const violation = "invariant violated: offset 3 is behind 5"
	defer func(linked string) { mode = linked }(mode)
	for linked, want := range map[string]any{"": violation, "on": violation, "off": nil} {
		t.Run("mode="+linked, func(t *testing.T) {
			mode = linked
			Check(true, "holds")
			defer func() {
				if got := recover(); got != want {
					t.Errorf("panic = %v, want %v", got, want)
				}
			}()
			Check(false, "offset %d is behind %d", 3, 5)
		})
	}
}
