package historyapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/syntax"
)

const (
	maxDoubts     = 10 // the warnings about latest values in one query
	namedPerDoubt = 3  // the devices that such a warning names
)

// doubt is a reason not to trust the latest values of a field.
type doubt struct {
	field   string
	quality latest.Quality
}

func (d doubt) code() string {
	if d.quality == latest.Unfit {
		return history.UnfitValues
	}
	return history.StaleValues
}

type doubtedDevices struct {
	count int
	first []string
}

// valueDoubts counts the unfit and stale values among the latest values that a scan of the twins has read. SQL
// has only the last good values, which would pass for present values without a warning.
type valueDoubts map[doubt]doubtedDevices

// readsLatest reports whether some paths into a twin include the latest value of a field. The empty name
// stands for any field.
func readsLatest(paths [][]string, field string) bool {
	return slices.ContainsFunc(paths, func(path []string) bool {
		if len(path) > 0 && !syntax.EqualNames(path[0], "latest") {
			return false
		}
		return len(path) < 2 || field == "" || syntax.EqualNames(path[1], field)
	})
}

// add counts the values of a device that are on the paths. states is the row's member [query.PresentName], or nil.
func (all valueDoubts) add(deviceID string, states []byte, paths [][]string) error {
	if states == nil {
		return nil
	}
	var columns struct{ Latest map[string]latest.StateJSON }
	if err := json.Unmarshal(states, &columns); err != nil {
		return fmt.Errorf("internal error: cannot decode the state of the latest values of %s: %w", deviceID, err)
	}
	for field, state := range columns.Latest {
		if state.State == "" || !readsLatest(paths, field) {
			continue
		}
		d := doubt{field, state.State}
		devices := all[d]
		devices.count++
		if len(devices.first) < namedPerDoubt {
			devices.first = append(devices.first, deviceID)
		}
		all[d] = devices
	}
	return nil
}

// warnings describes the doubts that concern the most devices, and names the fields of the other doubts.
func (all valueDoubts) warnings() (list []warning.Coded) {
	sorted := slices.SortedFunc(maps.Keys(all), func(a, b doubt) int {
		return cmp.Or(cmp.Compare(all[b].count, all[a].count), cmp.Compare(a.field, b.field), cmp.Compare(a.quality, b.quality))
	})
	for _, d := range sorted[:min(len(sorted), maxDoubts)] {
		devices := all[d]
		names := strings.Join(devices.first, ", ")
		if more := devices.count - len(devices.first); more > 0 {
			names += fmt.Sprintf(" and %d more", more)
		}
		list = append(list, warning.Coded{Code: d.code(), Message: fmt.Sprintf(
			"latest.%s is %s for %s, so the table twins has only the last good value, if any", query.LatestPath([]string{d.field}), d.quality, names)})
	}
	if len(sorted) <= maxDoubts {
		return list
	}
	var others []string
	for _, d := range sorted[maxDoubts:] {
		others = append(others, fmt.Sprintf("%s (%s)", d.field, d.quality))
	}
	return append(list, warning.Coded{Code: sorted[maxDoubts].code(), Message: "some devices also lack a present value of " +
		syntax.ClipTo(strings.Join(others, ", "), 1000)})
}
