package devices

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// Job returns a job of this partition, nil when there is none.
func (d *Core) Job(id string) (*device.Job, error) {
	var j device.Job
	ok, err := d.load(nameJob+id, &j)
	if err != nil || !ok {
		return nil, err
	}
	return &j, nil
}

// Jobs returns up to limit jobs of this partition with ids above after, in order
// of id.
func (d *Core) Jobs(after string, limit int) ([]device.Job, error) {
	return loadPage[device.Job](d, nameJob, after, limit)
}

// JobPart returns what this partition knows of a job; the zero value when it
// knows nothing yet.
func (d *Core) JobPart(id string) (device.JobPart, error) {
	var p device.JobPart
	_, err := d.load(namePart+id, &p)
	return p, err
}

// JobDevice is a device of a job.
type JobDevice struct {
	Job    *device.Job // as it was made; not to be changed
	Entity string      // device id, or device and module id joined by a slash
	Row    device.JobRow
	// Online says that the entity is connected, or gone for good.
	Online bool
	// Outside says that the job has a device group, and that the device is no longer in it.
	Outside bool `json:",omitempty"`
}

// Ref splits the entity.
func (j *JobDevice) Ref() (deviceID, moduleID string) {
	ref := device.ParseRef(j.Entity)
	return ref.Device, ref.Module
}

// JobRows calls visit with the devices of a job above after, in order, until
// visit returns false; it looks at most at limit of them. It returns where to go
// on, "" at the end.
func (d *Core) JobRows(id, after string, limit int, visit func(*JobDevice) bool) (next string, err error) {
	prefix := nameRow + id + "/"
	from := prefix
	if after != "" {
		from += after
	}
	j, err := d.definition(id)
	if err != nil || j == nil {
		return "", err
	}
	seen := 0
	err = d.values.scan(prefix, from, func(name string, v []byte) (bool, error) {
		row := JobDevice{Job: j, Entity: name[len(prefix):]}
		if err := json.Unmarshal(v, &row.Row); err != nil {
			return false, fmt.Errorf("%w: %s: %w", partition.ErrCorrupt, name, err)
		}
		if row.Row.Status == device.JobScheduled {
			doc, err := d.cache.get(entityKey(row.Entity))
			if err != nil {
				return false, err
			}
			row.Online = doc == nil || doc.Presence.Connected
		}
		var ended time.Time
		if row.Row.Status.Ended() {
			ended = row.Row.Updated
		}
		inside, err := d.rowInGroup(j.Group, row.Entity, ended)
		if err != nil {
			return false, err
		}
		row.Outside = !inside
		seen++
		more := visit(&row) && seen < limit
		if !more {
			next = row.Entity
		}
		return more, nil
	})
	return next, err
}

// JobIDs returns up to limit ids of jobs that have devices here, above after.
func (d *Core) JobIDs(after string, limit int) ([]string, error) {
	var all []string
	from := nameDef
	if after != "" {
		from += after
	}
	err := d.values.scan(nameDef, from, func(name string, _ []byte) (bool, error) {
		all = append(all, name[len(nameDef):])
		return len(all) < limit, nil
	})
	return all, err
}
