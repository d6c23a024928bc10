package query

import "testing"

func TestAnOwnerTravelsWithItsQuery(t *testing.T) {
	q, err := Parse("SELECT * FROM devices.modules WHERE a = 1")
	if err != nil {
		t.Fatal(err)
	}
	owners, err := ParseCondition("b = 2")
	if err != nil {
		t.Fatal(err)
	}
	q.Owner = owners.Where
	b, err := q.MarshalBinary()
	if want := "\x00\x21SELECT * FROM devices WHERE b = 2SELECT * FROM devices.modules WHERE a = 1"; err != nil || string(b) != want {
		t.Fatalf("%q, %v", b, err)
	}
	if _, err := Parse(string(b)); err == nil {
		t.Error("a node that does not know about owners would run the query without its owner")
	}
	for n := range len(b) + 1 {
		var got Query
		if err := got.UnmarshalBinary(b[:n]); err == nil && got.Owners().String() != owners.String() || err != nil && n == len(b) {
			t.Errorf("the first %d bytes: %v", n, err)
		}
	}
}
