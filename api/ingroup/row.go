package ingroup

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/query"
)

// scopeScheme is a part of every scope. Most rows lack it, and need no further work.
const scopeScheme = "ms-azure-iot-edge:"

// Row returns a row of a query without the scopes of gateways outside the group.
func (v *View) Row(q *query.Query, row []byte) ([]byte, error) {
	if v == nil || q.From == query.Jobs {
		return row, nil
	}
	// columns has the names of the members that hold scopes, and says whether a hidden scope leaves an
	// empty text behind. An element of parentScopes is left out instead.
	columns := map[string]bool{}
	if q.Items == nil {
		columns["deviceScope"], columns["parentScopes"] = true, true
	}
	for _, it := range q.Items {
		if isScope(it.Path) {
			columns[it.Name] = len(it.Path.Steps) == 1
		}
	}
	if len(columns) == 0 || !bytes.Contains(row, []byte(scopeScheme)) {
		return row, nil
	}
	d := json.NewDecoder(bytes.NewReader(row))
	_, err := d.Token()
	var members [][]byte
	for err == nil && d.More() {
		var member []byte
		if member, err = v.nextMember(d, columns); member != nil {
			members = append(members, member)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("cannot limit a row to the group of devices: %w", err)
	}
	return slices.Concat([]byte("{"), bytes.Join(members, []byte(",")), []byte("}")), nil
}

// nextMember reads a member of a row, and returns its text as it may be shown, or nil.
func (v *View) nextMember(d *json.Decoder, columns map[string]bool) ([]byte, error) {
	key, err := d.Token()
	if err != nil {
		return nil, err
	}
	var value json.RawMessage
	if err := d.Decode(&value); err != nil {
		return nil, err
	}
	name, _ := key.(string)
	if leavesEmpty, holdsScopes := columns[name]; holdsScopes {
		var one string
		var several []string
		if json.Unmarshal(value, &several) == nil {
			several, err = v.shownScopes(several)
			value = marshal(append([]string{}, several...))
		} else if json.Unmarshal(value, &one) == nil {
			var shown bool
			if shown, err = v.showsScope(one); !shown && !leavesEmpty {
				return nil, err
			} else if !shown {
				value = []byte(`""`)
			}
		}
	}
	return slices.Concat(marshal(name), []byte(":"), value), err
}

// marshal returns JSON on one line, as an event needs it.
func marshal(value any) []byte { return bytes.TrimSpace(rest.Marshal(value)) }
