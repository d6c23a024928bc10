package cases

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// twinLine is one twin of a case, in the form that "gemello twin get" prints.
type twinLine struct {
	DeviceID   string
	ModuleID   string
	ValidFrom  *string
	Deleted    bool
	Tags       json.RawMessage
	Properties struct{ Desired, Reported json.RawMessage }
}

// twinVersion is a binary twin, which is empty after a deletion, and the arrival time from which it
// holds.
type twinVersion struct {
	from windows.Tick
	twin []byte
}

// twinVersions has the versions of each twin, the oldest first.
type twinVersions map[device.Ref][]twinVersion

// of returns the twin of a record's sender at the record's arrival.
func (v twinVersions) of(r *trial.Record) []byte {
	versions := v[r.Sender()]
	later, _ := slices.BinarySearchFunc(versions, r.Arrival+1, func(v twinVersion, t windows.Tick) int { return cmp.Compare(v.from, t) })
	if later == 0 {
		return nil
	}
	return versions[later-1].twin
}

// loadTwins reads the twins of a case. A query with twin columns must be given some, because a case
// without them would only test NULL.
func (c *Case) loadTwins() (twinVersions, error) {
	if c.Twins == nil {
		queries, err := pipelines.Compile(&c.Definition, true)
		if err == nil && slices.ContainsFunc(sql.Leaves(queries), (*sql.Query).ReadsTwin) {
			err = errors.New("the query reads $twin, but the test case has no twins; set the key 'twins' to a file with one twin on each line")
		}
		return nil, err
	}
	read, err := c.Twins.read(false)
	if err != nil {
		return nil, fmt.Errorf("cannot read the twins of the test case: %w", err)
	}
	all := twinVersions{}
	for i, text := range read.texts {
		if err := all.add(text); err != nil {
			return nil, fmt.Errorf("cannot read the twins: %s: %w", c.Twins.place(read.lines[i]), err)
		}
	}
	return all, nil
}

func (v twinVersions) add(text []byte) error {
	var line twinLine
	if err := json.Unmarshal(text, &line); err != nil {
		return errors.New(`a twin must be a JSON object such as {"deviceId": "d1", "tags": {}, "properties": {"desired": {}, "reported": {}}}`)
	}
	if line.DeviceID == "" {
		return errors.New("the twin has no deviceId; give each twin in the test case a deviceId")
	}
	ref, version, at := device.Ref{Device: line.DeviceID, Module: line.ModuleID}, twinVersion{from: windows.MinTick}, trial.Start.Time()
	if line.ValidFrom != nil {
		var err error
		if at, err = time.Parse(time.RFC3339Nano, *line.ValidFrom); err != nil {
			return fmt.Errorf("the twin's validFrom %.40q is not a time such as 2024-01-01T12:00:00Z", *line.ValidFrom)
		}
		version.from = windows.TickOf(at)
	}
	if before := v[ref]; len(before) > 0 && before[len(before)-1].from >= version.from {
		return fmt.Errorf("%s already has a twin; to change that twin, give this entry a later time in the field 'validFrom'", ref)
	}
	if !line.Deleted {
		twin, err := line.twin(at)
		if err == nil {
			version.twin, err = twin.AppendBinary(nil)
		}
		if err != nil {
			return fmt.Errorf("the hub would not accept the twin of %s: %w", ref, err)
		}
	}
	v[ref] = append(v[ref], version)
	return nil
}

// twin builds the twin with the checks that the hub applies to patches.
func (l *twinLine) twin(at time.Time) (*device.Twin, error) {
	twin := device.NewTwin()
	desired, desiredVersion := withoutMetadata(l.Properties.Desired)
	reported, reportedVersion := withoutMetadata(l.Properties.Reported)
	tags, _ := withoutMetadata(l.Tags)
	patch := fmt.Appendf(nil, `{"tags":%s,"properties":{"desired":%s}}`, tags, desired)
	if _, err := twin.Apply(&device.TwinChange{DeviceID: l.DeviceID, Body: patch}, at); err != nil {
		return nil, err
	}
	if _, err := twin.ApplyReported(reported, at); err != nil {
		return nil, err
	}
	twin.Desired.Version, twin.Reported.Version = max(desiredVersion, 1), max(reportedVersion, 1)
	return &twin, nil
}

// withoutMetadata returns a section without the members that only the hub may set, and its $version.
// A section that is not an object stays as it is, so that the twin refuses it.
func withoutMetadata(section json.RawMessage) (_ []byte, version int64) {
	var members map[string]json.RawMessage
	if section != nil && json.Unmarshal(section, &members) != nil {
		return section, 0
	}
	if len(members) == 0 {
		return []byte("{}"), 0
	}
	_ = json.Unmarshal(members["$version"], &version) // it is optional
	delete(members, "$version")
	delete(members, "$metadata")
	delete(members, "$etag")
	text, _ := json.Marshal(members) // they were just parsed
	return text, version
}
