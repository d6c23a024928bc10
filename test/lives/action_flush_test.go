//go:build lives

package lives

import "fmt"

// flush has the hub copy all records to the history's files.
type flush struct {
	Merge bool // into the folders of their days, as if today were over
}

func (flush) pick(d *dice) []action { return []action{flush{Merge: !d.chance(3)}} }

func (a flush) do(l *life) {
	route := fmt.Sprint("/history/flush?merge=", a.Merge)

	l.note("POST /api/v1%s", route)
	l.post(route, nil, nil)
}
