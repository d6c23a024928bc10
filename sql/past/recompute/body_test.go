package recompute

import (
	"encoding/json"
	"testing"
)

func TestOnlyTheRoundingOfFloatsIsNoDifference(t *testing.T) {
	for bodies, want := range map[[2]string]bool{
		{`{"v":0.3,"b":true}`, `{"v":0.30000000000000004,"b":true}`}: true,
		{`{"v":[25]}`, `{"v":[24.999999999999996]}`}:                 true,
		{`{"v":1e-20}`, `{"v":2e-20}`}:                               false,
		{`{"v":1000000.001}`, `{"v":1000000.002}`}:                   false,
		{`{"v":9007199254740992}`, `{"v":9007199254740993}`}:         false,
		{`{"v":"\"0.3"}`, `{"v":"\"0.30000000000000004"}`}:           false,
		{`{"v":0}`, `{"v":null}`}:                                    false,
		{`{"v":0}`, `{"v":0,"w":0}`}:                                 false,
	} {
		if got := equalBodies([]byte(bodies[0]), []byte(bodies[1])); got != want {
			t.Errorf("%s: got %t", bodies, got)
		}
	}
}

func FuzzBodies(f *testing.F) {
	f.Add([]byte(`{"a\"":1.5,"b":[1e3,"\\"]}`), []byte(`{"a\`))
	f.Fuzz(func(t *testing.T, a, b []byte) {
		if !equalBodies(a, a) || equalBodies(a, b) != equalBodies(b, a) {
			t.Error("the comparison is not reflexive, or not symmetric")
		}
		if withdrawn := appendWithdrawn(nil, a, "5"); json.Valid(a) && !json.Valid(withdrawn) {
			t.Errorf("the withdrawn row %s is no JSON", withdrawn)
		}
	})
}
