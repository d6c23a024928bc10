//go:build lives

package lives

import (
	"encoding/json"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// importReadings adds old readings of a device from a file.
type importReadings struct {
	Device string        `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Age    time.Duration `required:"true"` // of the oldest reading
	Count  int           // at least 1
	Raw    bool          // the file has messages for the driver, and not values
}

func (importReadings) pick(d *dice) []action {
	return []action{importReadings{Device: d.meter(), Age: d.age(), Count: oneOf(d, 0, 2, 4), Raw: d.chance(2)}}
}

func (a importReadings) do(l *life) {
	messages := l.measurePast(a.Device, max(a.Count, 1), a.Age)
	if len(messages) == 0 || l.model.Type == nil {
		return
	}

	file := ""
	for _, m := range messages {
		row := l.valuesOf(m)
		if a.Raw {
			row = bodyOf(m)
		}
		row["time"] = m.Measured
		file += jsonOf(row) + "\n"
	}
	c := gemello("history", "import", "-", "--device", a.Device, "--time-column", "time", "--json").reading(file)
	if a.Raw {
		c = c.with("--raw")
	}

	l.endTrouble()
	var answer struct{ Import struct{ ID string } }
	l.check(json.Unmarshal(l.run(c), &answer))

	for _, m := range messages {
		l.model.Deliver(model.Reading{Message: m, Delivered: time.Now(), Import: answer.Import.ID, Raw: a.Raw})
	}
}

// valuesOf returns the fields that the present type has for a message.
func (l *life) valuesOf(m model.Message) object {
	return object{"id": m.ID, l.model.Type.Field: m.Energy, "total": m.Counter}
}
