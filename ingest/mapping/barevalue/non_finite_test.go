package barevalue

import "testing"

func TestAFailedSensorIsWrappedAsNull(t *testing.T) {
	t.Parallel()
	for payload, want := range map[string]string{"nan\n": `null`, "NaN": `null`, "-inf": `null`, `"nan"`: `"nan"`, "INF": `"INF"`} {
		if got, _ := Wrap("v", []byte(payload)); string(got) != `{"v":`+want+`}` {
			t.Errorf("%q: got %s, want %s", payload, got, want)
		}
	}
}
