package rest

import (
	"errors"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestPageSizesThatCannotBeAreReplaced(t *testing.T) {
	for text, want := range map[string]int{"": 100, "1": 1, "1000": 1000, "1001": 1000, "5000": 1000, "99999999999999999999": 1000, "0": 100, "-1": 100, "-99999999999999999999": 100} {
		if n, err := PageSize(text, 100, 1000); n != want || err != nil {
			t.Errorf("%q: %d, %v, want %d", text, n, err, want)
		}
	}
	for _, text := range []string{"ten", "1.5", " "} {
		if _, err := PageSize(text, 100, 1000); !errors.Is(err, device.ErrArgument) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
