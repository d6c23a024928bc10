package twoseries

import (
	"math"
	"strconv"

	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

func digestOf(v *windows.Value) mqtttopic.Digest {
	if n, ok := numberOf(v); ok {
		return mqtttopic.Digest{Number: n}
	}
	if v.Kind() == windows.String {
		return mqtttopic.Digest{Hash: mqtttopic.Mix(1, v.Str())}
	}
	return mqtttopic.Digest{Hash: mqtttopic.Mix(1, string(jsontext.AppendValue(nil, v)))}
}

// mixValue adds a value to a hash.
func mixValue(hash uint64, v *windows.Value) uint64 {
	d := digestOf(v)
	bits := math.Float64bits(d.Number)
	return mqtttopic.Mix(hash^d.Hash^bits^bits>>32, "=")
}

// numberOf returns a number, which may be written as a text.
func numberOf(v *windows.Value) (float64, bool) {
	switch text := v.Str(); {
	case v.Kind() == windows.Bigint:
		return float64(v.Bigint()), true
	case v.Kind() == windows.Float:
		return v.Float(), true
	case v.Kind() == windows.String && text != "" && text[len(text)-1]-'0' <= 9:
		n, err := strconv.ParseFloat(text, 64)
		return n, err == nil
	}
	return 0, false
}
