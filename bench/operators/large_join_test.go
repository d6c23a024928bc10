package operators

import (
	"fmt"
	"testing"
)

func TestOnlyTheFirstRowOfAShipmentWithItsNotePasses(t *testing.T) {
	seen := make([]bool, 3)
	for _, c := range []struct {
		name       string
		id, noteOf int
		passes     bool
	}{
		{"a shipped order", shipEvery, shipEvery, true},
		{"the same order again", shipEvery, shipEvery, false},
		{"the note of another order", 0, shipEvery, false},
		{"an order without a shipment", 1, 1, false},
		{"an order after the last shipment", 3 * shipEvery, 3 * shipEvery, false},
	} {
		err := checkShipped(fmt.Appendf(nil, `{"id":%d,"note":%q}`, c.id, note(c.noteOf)), seen)
		if (err == nil) != c.passes {
			t.Errorf("%s: the check returned %v", c.name, err)
		}
	}
}
