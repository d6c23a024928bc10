package latest

import (
	"fmt"
	"slices"
	"testing"
)

// publish merges a message as the devices core does.
func publish(old Values, topic, message string, arrival int64) Values {
	var m Merger
	values, ok := m.Merge(old, 1, []byte(message), arrival)
	if !ok {
		return old
	}
	if name := SoleMember([]byte(message)); name != nil {
		values = m.KeepTopicsApart(old, name, topic)
	}
	return slices.Clone(values)
}

func TestTwoTopicsWithOneNameKeepBothValues(t *testing.T) {
	t.Parallel()
	var values Values
	for i, step := range []struct{ topic, message, want string }{
		{"e/grid/power", `{"power":1}`, `{"power":1}`},
		{"e/grid/power", `{"power":2}`, `{"power":2}`},
		{"e/pv/power", `{"power":30}`, `{"e/grid/power":2,"e/pv/power":30,"power":30}`},
		{"e/pv/power", `{"power":4}`, `{"e/grid/power":2,"e/pv/power":4,"power":4}`},
		{"e/car/power", `{"power":"off"}`, `{"e/car/power":"off","e/grid/power":2,"e/pv/power":4,"power":"off"}`},
		{"e/state", `{"power":5}`, `{"e/car/power":"off","e/grid/power":2,"e/pv/power":4,"power":5}`},
	} {
		values = publish(values, step.topic, step.message, int64(1000+i))
		if got := string(NewestJSON(values.Fields())); got != step.want || !values.Valid() {
			t.Fatalf("after %s on %s, the values are %s, want %s", step.message, step.topic, got, step.want)
		}
	}
	if grid := values.Fields()[1]; grid.Time.UnixMilli() != 1001 {
		t.Errorf("the copy of the older value is %+v", grid)
	}
}

func TestAValueFromAnotherMessageGetsNoTopic(t *testing.T) {
	t.Parallel()
	values := publish(nil, "e/grid/power", `{"power":1}`, 1000)
	values = publish(values, "e/all", `{"power":2,"soc":3}`, 1001)
	values = publish(values, "e/pv/power", `{"power":4}`, 1002)
	if got, want := string(NewestJSON(values.Fields())), `{"e/pv/power":4,"power":4,"soc":3}`; got != want {
		t.Errorf("the values are %s, want %s", got, want)
	}
}

func TestTheTopicsOfBareValuesDisplaceNoField(t *testing.T) {
	t.Parallel()
	var values Values
	for i := range MaxFields {
		values = publish(values, fmt.Sprintf("a/rather/long/prefix/of/the/device/value%d", i), fmt.Sprintf(`{"value%d":21.5}`, i), int64(1000+i))
	}
	if n := len(values.Fields()); n != MaxFields || values.Truncated() {
		t.Errorf("%d fields are left, and the values are truncated: %t", n, values.Truncated())
	}

	values = publish(values, "other/value0", `{"value0":1}`, 2000)
	if n := len(values.Fields()); n != MaxFields || !values.Truncated() || !values.Valid() {
		t.Errorf("beyond the limit, there are %d fields, and the values are truncated: %t", n, values.Truncated())
	}
}

func FuzzBareValues(f *testing.F) {
	f.Add("a/power", "b/power", `{"power":1}`)
	f.Add("power", "#", `{"power":"a"}`)
	f.Fuzz(func(t *testing.T, first, second, message string) {
		values := publish(publish(publish(nil, first, message, 1000), second, message, 1001), first, message, 1002)
		if !values.Valid() {
			t.Errorf("the values are invalid: %q", values)
		}
	})
}
