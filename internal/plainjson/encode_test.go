package plainjson

import (
	"math"
	"testing"
)

func TestAppendAddsNeitherEscapesNorALineFeed(t *testing.T) {
	got, err := Append([]byte("x="), []string{"<a&b>\n"})
	if want := `x=["<a&b>\n"]`; err != nil || string(got) != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestAValueWithoutAJSONFormAppendsNothing(t *testing.T) {
	got, err := Append([]byte("x="), []float64{1, math.NaN()})
	if err == nil || string(got) != "x=" {
		t.Errorf("got %q, %v; want the prefix and an error", got, err)
	}
}
