package jsontext

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func TestFloatsAreWrittenInTheShortestForm(t *testing.T) {
	for _, c := range []struct {
		f    float64
		want string
	}{
		{0, "0"}, {math.Copysign(0, -1), "0"}, {1, "1"}, {-1, "-1"}, {0.1, "0.1"}, {-21.37, "-21.37"}, {0.000001, "0.000001"}, {0.0000001, "1e-07"},
		{1.5e-7, "1.5e-07"}, {123456789.125, "123456789.125"}, {999999999.999999, "999999999.999999"}, {1e15, "1000000000000000"}, {1e20, "100000000000000000000"},
		{1e21, "1e+21"}, {1.7976931348623157e308, "1.7976931348623157e+308"}, {5e-324, "5e-324"}, {0.30000000000000004, "0.30000000000000004"},
		{math.NaN(), "null"}, {math.Inf(1), "null"}, {math.Inf(-1), "null"}, {1e9 + 0.001, "1000000000.001"}, {1e12 + 0.5, "1000000000000.5"},
	} {
		if got := string(AppendFloat(nil, c.f)); got != c.want {
			t.Errorf("%g is written %s, want %s", c.f, got, c.want)
		}
	}
}

func FuzzFloatsAgainstTheStandardLibrary(f *testing.F) {
	for _, x := range []float64{21.37, 256.44000000000005, 0.1, 1e-7, 999999999.9999995, 123456.7890125, 0.0000015, 2.2250738585072014e-308} {
		f.Add(math.Float64bits(x), int32(2137), uint8(2))
	}
	check := func(t *testing.T, x float64) {
		if x != x || math.IsInf(x, 0) || x == 0 {
			return
		}
		format := byte('f')
		if a := math.Abs(x); a < 1e-6 || a >= 1e21 {
			format = 'e'
		}
		want := strconv.FormatFloat(x, format, -1, 64)
		if got := string(AppendFloat(nil, x)); got != want {
			t.Fatalf("%g is written %s, want %s", x, got, want)
		}
	}
	f.Fuzz(func(t *testing.T, bits uint64, n int32, decimals uint8) {
		check(t, math.Float64frombits(bits))
		x := float64(n) / Pow10[decimals%10]
		check(t, x)
		check(t, x*3)
		check(t, math.Nextafter(x, 1e300))
	})
}

func FuzzQuotedStringsAreJSON(f *testing.F) {
	f.Add("a\"\\\n\r\t\x00\x1f\x7f é😀\xff\xc3")
	f.Fuzz(func(t *testing.T, s string) {
		var got, want string
		if err := json.Unmarshal(AppendQuoted(nil, s), &got); err != nil {
			t.Fatalf("%q: %v", s, err)
		}
		b, _ := json.Marshal(s)
		if err := json.Unmarshal(b, &want); err != nil {
			t.Fatal(err)
		}
		if got != want {
			t.Fatalf("%q comes back as %q, want %q", s, got, want)
		}
	})
}

func TestShortNumbersAreWrittenAsByTheStandardLibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range int64(30_000) {
		for _, n := range []int64{i, i * 10_000, digitsLimit - 15_000 + i, -i, r.Int64() >> r.IntN(64)} {
			if got := string(appendInt([]byte("x"), n)); got != "x"+strconv.FormatInt(n, 10) {
				t.Fatalf("%d is written %s", n, got)
			}
			f := float64(n%1e15) / Pow10[r.IntN(7)]
			if got := string(AppendFloat([]byte("x"), f)); got != "x"+strconv.FormatFloat(f, 'f', -1, 64) {
				t.Fatalf("%v is written %s", f, got)
			}
		}
	}
}

func TestEveryByteIsEscapedWhereverItIsInAString(t *testing.T) {
	for c := range 256 {
		one := string([]byte{byte(c)})
		quoted := AppendQuoted(nil, one) // too short to be tested eight bytes at a time
		for at := range 20 {
			before, after := strings.Repeat("a", at), strings.Repeat("z", 19-at)
			want := `"` + before + string(quoted[1:len(quoted)-1]) + after + `"`
			if got := string(AppendQuoted(nil, before+one+after)); got != want {
				t.Fatalf("byte %#x at %d gives %s, want %s", c, at, got, want)
			}
		}
	}
}
