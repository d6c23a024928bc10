package rows

import "testing"

func TestABareNaNIsANullColumn(t *testing.T) {
	t.Parallel()
	for want, from := range map[string]Sender{`{"a":5,"b":null,"c":[null]`: {}, `{"deviceId":"d","a":5,"b":null,"c":[null]`: {device: []byte("d")}} {
		members, err := new(Scanner).Scan([]byte(`{"a":5,"b":nan,"c":[-inf]}`), from)
		var got []byte
		for i := range members {
			got = AppendMember(got, &members[i])
		}
		if err != nil || string(got) != want {
			t.Errorf("got %s and %v, want %s", got, err, want)
		}
	}
}
