package campaign

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestStageSizes(t *testing.T) {
	for _, c := range []struct {
		text  string
		total int64
		want  []int64
	}{
		{"5,10%,100%", 1000, []int64{5, 100, 1000}},
		{"5, 10%, 100%", 30, []int64{5, 5, 30}},
		{"5,10%,100%", 3, []int64{3, 3, 3}},
		{"0.001%,0.5%,7%", 1001, []int64{1, 6, 71}},
		{"7%", 100, []int64{7}},
		{"10%,500,60%", 1000, []int64{100, 500, 600}},
		{"1,100%", 0, []int64{0, 0}},
	} {
		s, err := ParseStages(c.text)
		if err != nil || !slices.Equal(s.Sizes(c.total), c.want) {
			t.Errorf("%q of %d: %v, %v; want %v", c.text, c.total, s.Sizes(c.total), err, c.want)
		}
	}
}

func TestInvalidStages(t *testing.T) {
	for _, text := range []string{
		"", "0", "0%", "-1", "1.5", "101%", "5,", "five", "5,5", "10,5", "50%,10%", "10%,10%", "20,10%,5", "100%,5000", "1e3",
		"99999999999999999999", strings.Repeat("1,", MaxStages) + "2",
	} {
		if s, err := ParseStages(text); !errors.Is(err, device.ErrArgument) {
			t.Errorf("%q: %v, %v", text, s, err)
		}
	}
}

func FuzzParseStages(f *testing.F) {
	f.Add("5,10%,100%", uint32(30))
	f.Add("0.25%, 7", uint32(1e9))
	f.Fuzz(func(t *testing.T, text string, total uint32) {
		s, err := ParseStages(text)
		if err != nil {
			return
		}
		again, err := ParseStages(s.String())
		if sizes := s.Sizes(int64(total)); err != nil || !slices.Equal(s, again) || !slices.IsSorted(sizes) || slices.Max(sizes) > int64(total) {
			t.Fatalf("%q is read as %v, again as %v (%v), with the sizes %v", text, s, again, err, sizes)
		}
	})
}

func TestApportionIsExactAndNeverTakesADeviceBack(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		totals := make([]int64, 1+rng.IntN(8))
		for p := range totals {
			totals[p] = rng.Int64N(1 << rng.IntN(7))
		}
		before := make([]int64, len(totals))
		for size := range sum(totals) + 1 {
			quotas := Apportion(size, totals)
			for p := range quotas {
				if sum(quotas) != size || quotas[p] < before[p] || quotas[p] > totals[p] {
					t.Fatalf("%d of %v gives %v after %v", size, totals, quotas, before)
				}
			}
			before = quotas
		}
	}
	if got := Apportion(1e7, []int64{6e7, 3e7, 1e7}); !slices.Equal(got, []int64{6e6, 3e6, 1e6}) {
		t.Errorf("a tenth of a large fleet is %v", got)
	}
}
