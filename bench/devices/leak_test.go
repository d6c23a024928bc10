package devices

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/gemello/gemello/device/credential"
)

func TestEachMinuteOneOtherDeviceLeaksOnce(t *testing.T) {
	const devices, minutes = 10, 11
	f := &fleet{o: &Options{Devices: devices, Thermostats: true, Leaks: true}}
	var all []*simulated
	for number := range devices {
		all = append(all, newSimulated(f, number, "d", credential.Key{}, ""))
	}
	var leaky []int
	damp := make([]bool, devices)
	for second := 1; second <= minutes*60; second++ {
		for number, d := range all {
			for _, text := range d.nextReadings(t0) {
				var reading struct{ Humidity float64 }
				if err := json.Unmarshal(text, &reading); err != nil {
					t.Fatal(err)
				}
				if now := reading.Humidity > 85; now && !damp[number] {
					leaky = append(leaky, number)
				}
				damp[number] = reading.Humidity >= 80
			}
		}
		if got, want := slices.Contains(damp, true), second%60 >= 15 && second%60 < 45; got != want {
			t.Fatalf("second %d: a device is damp: %v", second, got)
		}
	}
	if want := []int{6, 7, 8, 9, 0, 1, 2, 3, 4, 5, 6}; !slices.Equal(leaky, want) {
		t.Errorf("the devices %v leaked, want %v", leaky, want)
	}
}
