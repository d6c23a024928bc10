package pipeline

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/gemello/gemello/windows"
)

// The settings topic holds this text, and the id of a pipeline is a hash of it: one that
// changes loses the windows of every pipeline that runs.
func TestTheTextAndHashOfADefinitionStay(t *testing.T) {
	for _, c := range []struct {
		d          Definition
		text, hash string // defaults are spelled out in the hash alone
	}{
		{Definition{},
			`{"name":"","query":"","late":0,"outOfOrder":0,"early":0}`,
			"21cf162124e3f93d4d3d310a96e92dcffd31908b53bc49ad125e06a3eaeab767"},
		{Definition{Name: "p", Query: "q", Late: DefaultLate, Early: DefaultEarly},
			`{"name":"p","query":"q","late":50000000,"outOfOrder":0,"early":3000000000}`,
			"7ca5d7a8abf8edfcebc8def5492bb98fb80a4396ac45422b75b8649e74aa5c20"},
		{Definition{Name: "p", Query: "q", Late: DefaultLate, Early: DefaultEarly}.EnsureDefaults(),
			`{"name":"p","query":"q","late":50000000,"outOfOrder":0,"early":3000000000,"onLate":"adjust","onOutOfOrder":"adjust","onEarly":"side_output","key":"deviceId","arrival":"record"}`,
			"7ca5d7a8abf8edfcebc8def5492bb98fb80a4396ac45422b75b8649e74aa5c20"},
		{Definition{
			Name: "a.b-C_1", Query: "SELECT 'é<&>' INTO o FROM s", Late: 20 * windows.Day, OutOfOrder: 1, Early: windows.Millisecond,
			OnLate: "accept", OnOutOfOrder: "side_output", OnEarly: "clamp", Key: "site", Arrival: "read", Grace: windows.Hour,
		},
			`{"name":"a.b-C_1","query":"SELECT 'é\u003c\u0026\u003e' INTO o FROM s","late":17280000000000,"outOfOrder":1,"early":10000,"onLate":"accept","onOutOfOrder":"side_output","onEarly":"clamp","key":"site","arrival":"read","grace":36000000000}`,
			"3121cb1fd7c9208a02b6a3a3e51ddcdb38e20de435cfc53f462ad01f63a1ea02"},
	} {
		b, err := json.Marshal(&c.d)
		if err != nil || string(b) != c.text {
			t.Errorf("%s, %v\nwant %s", b, err, c.text)
		}
		var back Definition
		if err := json.Unmarshal([]byte(c.text), &back); err != nil || back != c.d {
			t.Errorf("%s is read as %+v, %v", c.text, back, err)
		}
		if hash := fmt.Sprintf("%x", c.d.Hash("plan")); hash != c.hash {
			t.Errorf("hash %s of %s\nwant %s", hash, c.text, c.hash)
		}
	}
}
