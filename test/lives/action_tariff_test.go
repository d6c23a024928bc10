//go:build lives

package lives

import (
	"fmt"
	"os"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// setTariff replaces the tariff that the pipeline hourly joins.
type setTariff struct {
	Before int `required:"true"` // the price up to the tariff's change
	After  int `required:"true"`
}

func (setTariff) pick(d *dice) []action {
	actions := []action{setTariff{Before: oneOf(d, 2, 2, 5), After: 3 + d.IntN(5)}}
	if !d.isFaultless() {
		actions = append(actions, oneOf(d, nil, []action{remedy{Name: model.Hourly}}, []action{accept{Name: model.Hourly}})...)
	}
	return actions
}

func (a setTariff) do(l *life) {
	p := l.model.Pipelines[model.Hourly]
	if p.Tariff == (model.Tariff{}) || !l.mayEdit() {
		return
	}

	p.Tariff.Before, p.Tariff.After = a.Before, a.After
	l.run(gemello("pipeline", "reference", "set", p.Name, "tariffs", l.writeTariff(p.Tariff)))
	l.model.Apply(p, time.Now())

	if l.isFaultless() {
		remedy{Name: p.Name}.do(l)
	}
}

// writeTariff returns the path of a file with a tariff for each meter.
func (l *life) writeTariff(t model.Tariff) string {
	text := "meter,validFrom,validTo,price\n"
	for _, meter := range []string{"m1", "m2", "m3", "s1", "s2"} {
		text += fmt.Sprintf("%s,2000-01-01T00:00:00Z,%s,%d\n%[1]s,%[2]s,2100-01-01T00:00:00Z,%[4]d\n", meter, timeFlag(t.Change), t.Before, t.After)
	}

	l.note("tariffs.csv has the price %d up to %s, and then %d", t.Before, timeFlag(t.Change), t.After)
	l.check(os.WriteFile(l.path("tariffs.csv"), []byte(text), 0o600))
	return l.path("tariffs.csv")
}
