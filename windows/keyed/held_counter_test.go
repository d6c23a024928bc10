package keyed

import (
	"math"
	"testing"
)

func TestALargestStepLeavesOutGlitches(t *testing.T) {
	for name, c := range map[string]struct {
		readings []float64
		want     float64
		remarks  int
	}{
		"dip":               {[]float64{500, 501, 420, 502, 503}, 3, 1},
		"spike":             {[]float64{500, 501, 65535, 502, 503}, 3, 1},
		"small spike":       {[]float64{500, 501, 512, 502, 503}, 3, 1},
		"zeros":             {[]float64{500, 0, 0, 0, 0, 502, 503}, 3, 1},
		"false restart":     {[]float64{500, 501, 7, 502, 503}, 3, 1},
		"glitch that rises": {[]float64{500, 501, 420, 425, 502, 503}, 3, 1},
		"two kinds":         {[]float64{500, 501, 0, 9999, 502, 503}, 3, 2},
		"every other":       {[]float64{500, 420, 501, 421, 502, 422, 503}, 3, 3},
		"glitch first":      {[]float64{420, 500, 501, 425, 503}, 3, 2},
		"large steps":       {[]float64{500, 508, 0, 524, 532}, 32, 1},
		"restart":           {[]float64{500, 501, 2, 4}, 5, 1},
		"sawtooth":          {[]float64{0, 5, 10, 15, 20, 2, 10, 20, 25}, 45, 1},
		"higher meter":      {[]float64{500, 501, 7000, 7001}, 2, 1},
		"lower meter":       {[]float64{500, 501, 485, 495, 505}, 21, 1},
		"jitter":            {[]float64{500, 502, 501, 503}, 3, 0},
		"exactly the limit": {[]float64{502.2, 512.2}, 10, 0},
	} {
		var readings []counterReading
		sum, remarks := 0.0, 0
		for i, x := range c.readings {
			readings = append(readings, counterReading{number: number{bits: math.Float64bits(x)}})
			if i > 0 {
				size, kind := largestStep(10).lastStep(readings)
				sum, remarks = sum+size, remarks+int(oneIf(kind != ""))
			}
		}
		if math.Abs(sum-c.want) > 1e-9 || remarks != c.remarks {
			t.Errorf("%s: %v with %d remarks, want %v with %d", name, sum, remarks, c.want, c.remarks)
		}
	}
}
