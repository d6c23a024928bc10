package credential

import "testing"

func TestBareThumbprint(t *testing.T) {
	for _, text := range []string{"ab01", "sha256 Fingerprint=ab:01\n", "\u200eab 01"} {
		if got := BareThumbprint(text); got != "ab01" {
			t.Errorf("%q: got %q", text, got)
		}
	}
}
