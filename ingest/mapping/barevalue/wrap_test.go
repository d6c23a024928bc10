package barevalue

import "testing"

func TestAValueIsNamedAfterItsTopic(t *testing.T) {
	for _, c := range []struct{ topic, payload, want string }{
		{"stat/d/POWER", "ON", `{"POWER":"ON"}`},
		{"d/temperature/", " 21.5\n", `{"temperature":21.5}`},
		{"door/d", "true", `{"door":true}`},
		{"/d//", `"a<b"`, `{"value":"a<b"}`},
		{"d/t", "007", `{"t":"007"}`},
		{"d/t", `{"cut":`, ""},
		{"d/t", " ", ""},
		{"d/t", "\x01", ""},
		{"d/t", "\xff", ""},
	} {
		got, ok := Wrap(Field(c.topic, "d"), []byte(c.payload))
		if string(got) != c.want || ok != (c.want != "") {
			t.Errorf("%q on %s becomes %s (%v), want %s", c.payload, c.topic, got, ok, c.want)
		}
	}
}
