package provisioningsim

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/device/credential"
)

// FleetVerdict is the result of RunFleet.
type FleetVerdict struct {
	Devices, Nodes, Kills int
	// Elapsed is the time in which all devices registered. Median and P99 are the durations of one
	// registration, from the first connection to the result, with the pause before the poll.
	Elapsed, Median, P99 time.Duration
	Retries              int // after a lost connection or a server error

	Unassigned, Lost, Doubled, Wrong int
	verify.Findings
}

// Passed reports whether every device is assigned, exists once and has its key and initial twin.
func (v *FleetVerdict) Passed() bool { return v.Unassigned+v.Lost+v.Doubled+v.Wrong == 0 }

func (v *FleetVerdict) String() string {
	return fmt.Sprintf("%s: %d devices registered in %s (nodes: %d, kills: %d, retries: %d), %.0f per second, median %s, p99 %s: %d unassigned, %d lost, %d doubled, %d wrong",
		verify.ResultWord(v.Passed()), v.Devices, v.Elapsed.Round(100*time.Millisecond), v.Nodes, v.Kills, v.Retries, float64(v.Devices)/v.Elapsed.Seconds(),
		v.Median.Round(time.Millisecond), v.P99.Round(time.Millisecond), v.Unassigned, v.Lost, v.Doubled, v.Wrong)
}

// judge compares what the devices were told with what the hub has stored.
func (v *FleetVerdict) judge(hub string, groupKey credential.Key, outcomes []outcome, stored storedFleet) {
	registrations, devices := map[string][]storedRegistration{}, map[string][]storedDevice{}
	for _, r := range stored.registrations {
		registrations[r.RegistrationID] = append(registrations[r.RegistrationID], r)
	}
	for _, d := range stored.devices {
		devices[d.DeviceID] = append(devices[d.DeviceID], d)
	}
	var took []time.Duration
	for i, o := range outcomes {
		id := fleetDeviceID(i)
		r, d := registrations[id], devices[id]
		delete(registrations, id)
		delete(devices, id)
		took, v.Retries = append(took, o.took), v.Retries+o.Retries
		switch {
		case o.err != nil:
			v.Findings.Note(&v.Unassigned, "%s could not register: %v", id, o.err)
		case o.Hub != hub || o.DeviceID != id:
			v.Findings.Note(&v.Wrong, "%s was assigned to the hub %q as the device %q", id, o.Hub, o.DeviceID)
		case len(r) == 0 || len(d) == 0:
			v.Findings.Note(&v.Lost, "%s was assigned, but the hub has %d registrations and %d devices with this ID", id, len(r), len(d))
		case len(r) > 1 || len(d) > 1:
			v.Findings.Note(&v.Doubled, "the hub has %d registrations and %d devices with the ID %s", len(r), len(d), id)
		case r[0] != storedRegistration{id, "assigned", hub, id}:
			v.Findings.Note(&v.Unassigned, "%s was assigned, but its registration is %+v", id, r[0])
		case d[0].Authentication.SymmetricKey.PrimaryKey != groupKey.Derive(id).Reveal():
			v.Findings.Note(&v.Wrong, "%s does not have its derived key", id)
		default:
			v.judgeTwin(&d[0])
		}
	}
	for _, id := range slices.Sorted(maps.Keys(registrations)) {
		v.Findings.Note(&v.Doubled, "the hub has the registration %s, which no device made", id)
	}
	for _, id := range slices.Sorted(maps.Keys(devices)) {
		v.Findings.Note(&v.Doubled, "the hub has the device %s, which did not register", id)
	}
	slices.Sort(took)
	v.Median, v.P99 = took[len(took)/2], took[len(took)*99/100]
}

// judgeTwin checks that a device has the initial twin, and that the twin was written only once.
func (v *FleetVerdict) judgeTwin(d *storedDevice) {
	desired := maps.Clone(d.twin.Properties.Desired)
	version := desired["$version"]
	delete(desired, "$version")
	delete(desired, "$metadata")
	got, _ := json.Marshal([]any{d.twin.Tags, desired}) // decoded JSON always encodes
	switch {
	case string(got) != "["+initialTags+","+initialDesired+"]":
		v.Findings.Note(&v.Wrong, "%s has the tags and desired properties %s instead of its initial twin", d.DeviceID, got)
	case version != 2.0: // an empty twin has the version 1
		v.Findings.Note(&v.Doubled, "the desired properties of %s have the version %v, so the initial twin was written again", d.DeviceID, version)
	}
}
