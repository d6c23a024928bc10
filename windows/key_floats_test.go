package windows

import (
	"encoding/hex"
	"testing"
)

// The bytes are those of docs/internals/formats/windows.md: the count word of a partial, and a whole float in a list.
func TestFloatsKeepTheirTypeInAPartial(t *testing.T) {
	options := Options{Window: Window{Size: 10, Hop: 10}, Aggregates: []Aggregate{{Kind: Collect}}, Partials: true}
	sender, _ := New(options)
	options.Partials = false
	merging, _ := New(options)
	for _, key := range [][]Value{{BigintOf(1), BigintOf(8)}, {BigintOf(1), FloatOf(8)}} {
		var floats KeyFloats
		for i := range key {
			floats.Note(&key[i])
		}
		sender.AddFloats(nil, 0, 1, AppendTuple(nil, key...), floats, []Value{FloatOf(7)})
	}
	const want = "02" + "8280808080" + "40" + "43" + "0202" + "808004" + "020012" + "098000000000000007" + "01c01c000000000000" + "02"
	err := sender.Fire(11, func(r *Result) error {
		if got := hex.EncodeToString(r.Partial); got != want {
			t.Errorf("partial %s, want %s", got, want)
		}
		_, err := merging.Merge(0, r.Last, r.Key, r.Partial)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	_ = merging.Fire(11, func(r *Result) error {
		rows++
		key, _ := DecodeTuple(r.Key, nil)
		r.KeyFloats.Restore(key)
		if list := r.Values[0].Array(); r.Records != 2 || key[0].Kind() != Bigint || key[1].Kind() != Float || key[1].Float() != 8 || list[1].Kind() != Float {
			t.Errorf("%d records, key %v, list %v", r.Records, key, list)
		}
		return nil
	})
	if rows != 1 {
		t.Errorf("%d rows", rows)
	}
}
