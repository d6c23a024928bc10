package windows

import "testing"

func TestTheMostFrequentValueBreaksTiesByOrder(t *testing.T) {
	manyOthers := make([]Value, maxRepeated+1) // too many for a bag to condense
	for i := range manyOthers {
		manyOthers[i] = BigintOf(int64(i))
	}

	for _, c := range []struct {
		name            string
		values          []Value
		lowest, highest Value
	}{
		{name: "only NULL", values: []Value{{}, {}}},
		{name: "NULL does not count", values: []Value{{}, {}, BitOf(false)}, lowest: BitOf(false), highest: BitOf(false)},
		{name: "texts by their bytes", values: []Value{StringOf("9"), StringOf("10")}, lowest: StringOf("10"), highest: StringOf("9")},
		{name: "8 is 8.0", values: []Value{BigintOf(8), FloatOf(2.5), FloatOf(8)}, lowest: FloatOf(8), highest: FloatOf(8)},
		{name: "within and beyond a bag", values: []Value{BigintOf(1 << 60), BigintOf(-3), BigintOf(4)}, lowest: BigintOf(-3), highest: BigintOf(1 << 60)},
		{name: "many numbers", values: append(manyOthers, BigintOf(70), BigintOf(7)), lowest: BigintOf(7), highest: BigintOf(70)},
	} {
		o, err := New(Options{Window: Window{Size: 1, Hop: 1}, Aggregates: []Aggregate{{Kind: MostFrequent}, {Kind: MostFrequent, Desc: true}}, Finite: true})
		if err != nil {
			t.Fatal(err)
		}
		for i := range c.values {
			o.Add(0, 1, nil, c.values[i:])
		}

		var got string
		err = o.Fire(2, func(r *Result) error {
			got = show(&r.Values[0]) + " " + show(&r.Values[1])
			return nil
		})
		if want := show(&c.lowest) + " " + show(&c.highest); err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", c.name, got, err, want)
		}
	}
}
