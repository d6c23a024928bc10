package conditions

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/sql"
)

// TwinWarnings returns the reasons why a rule can raise no alarm for a sample of the fleet: it selects
// none of the devices, or it reads a twin column that none of them has. It reads only as much of the
// sample as it needs. An empty sample gives no warning.
func TwinWarnings(rule alarm.Rule, sample iter.Seq[*device.Document]) []string {
	c, err := Compile(rule)
	if err != nil || !c.NeedsTwins() {
		return nil
	}
	missing, selected, checked := c.twinColumns(), c.Devices == nil, 0
	for doc := range sample {
		twin, err := doc.Twin.AppendBinary(nil)
		if err != nil {
			return nil
		}
		missing = slices.DeleteFunc(missing, func(column twinColumn) bool { return column.isIn(twin) })
		if doc.Identity.Ref().Module == "" {
			checked++
			selected = selected || c.Devices.Match(query.TwinOf(doc.Identity.DeviceID, &doc.Twin))
		}
		if selected && len(missing) == 0 {
			break
		}
	}
	if checked == 0 {
		return nil
	}
	var list []string
	if !selected {
		list = append(list, fmt.Sprintf("devices: the condition selects no device (%d checked), so the rule watches nothing yet; try the condition with gemello query", checked))
	}
	for _, column := range missing[:min(len(missing), maxWarnings)] {
		list = append(list, fmt.Sprintf("%s: no device's twin has %s (%d checked), so its value is NULL; check the name, or set it with gemello twin patch",
			column.flag, strings.Join(column.path, "."), checked))
	}
	return list
}

// twinColumn is a twin column with the first setting that reads it.
type twinColumn struct {
	flag string
	path []string
}

func (c *Compiled) twinColumns() (columns []twinColumn) {
	for _, x := range c.expressions() {
		for _, path := range sql.NewScanner(x.Query).TwinPaths() {
			if !slices.ContainsFunc(columns, func(other twinColumn) bool { return slices.Equal(other.path, path) }) {
				columns = append(columns, twinColumn{x.flag, path})
			}
		}
	}
	return columns
}

// isIn reports whether a binary twin has a value for the column. It looks the value up as the engine does.
func (c twinColumn) isIn(twin []byte) bool {
	const id = "device"
	table := twins.New(twins.Options{Paths: [][]string{c.path}})
	var sender twins.Sender
	return table.Set([]byte(id), twin) == nil && table.Find(&sender, id, "", 0) == nil && !sender.Columns[0].IsNull()
}
