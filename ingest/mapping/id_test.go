package mapping

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestIDsAreStable(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"eui-70b3d57ed0001234": "z-eui-70b3d57ed0001234",
		"Living room/lamp":     "z-Living-room-lamp--06cf64e30b16acc2",
	} {
		if got := ID("z-", name); got != want {
			t.Errorf("%q has the ID %s, want %s", name, got, want)
		}
	}
}

func FuzzDistinctNamesHaveDistinctIDs(f *testing.F) {
	f.Add("a b", "a/b")
	f.Add("кухня", "подвал")
	f.Add("a b", ID("", "a b"))
	f.Add(strings.Repeat("x", 200), strings.Repeat("x", 201))
	f.Fuzz(func(t *testing.T, a, b string) {
		for _, prefix := range []string{"", strings.Repeat("-", maxPrefix)} {
			if id := ID(prefix, a); device.ValidID(id) != nil || (a != b && id == ID(prefix, b)) {
				t.Fatalf("%q has the ID %q, and %q has %q", a, id, b, ID(prefix, b))
			}
		}
	})
}
