package groups

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/api/client"
)

const (
	condition = "tags.site = 'site-0'"
	pageSize  = 1000
)

// user is one of the two users who are compared.
type user struct {
	*client.Client
	limited bool
}

// read returns the body and the header of a response.
func (u user) read(ctx context.Context, method, path string, query url.Values, header http.Header, body []byte) ([]byte, http.Header, error) {
	response, err := u.Request(ctx, method, path, query, header, body)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	return answer, response.Header, err
}

// site is the limited user's group, with what the answers about it must be.
type site struct {
	devices []string // sorted
	each    int      // readings of each device
	from    string   // a time before the first reading
	isAll   bool     // the hub has no other devices
}

// request is one kind of request. Its function checks the answer, and gets the number of the turn.
type request struct {
	name string
	send func(ctx context.Context, u user, turn int) error
}

func (s *site) requests() []request {
	return []request{{"list", s.list}, {"query", s.query}, {"sql", s.aggregate}, {"device-history", s.messages}}
}

// row has the members of an answer's row that are checked.
type row struct {
	DeviceID string
	N        int
}

// check returns an error unless the rows are those of the site's devices.
func (s *site) check(rows []row) error {
	slices.SortFunc(rows, func(a, b row) int { return strings.Compare(a.DeviceID, b.DeviceID) })
	if !slices.EqualFunc(rows, s.devices, func(r row, id string) bool { return r.DeviceID == id }) {
		return fmt.Errorf("the %d devices of the answer are not the %d devices of the site", len(rows), len(s.devices))
	}
	return nil
}

// list reads identities without keys. This list has no condition, so the admin reads other devices.
func (s *site) list(ctx context.Context, u user, _ int) error {
	var rows []row
	for after := ""; len(rows) < len(s.devices); after = rows[len(rows)-1].DeviceID {
		var page struct{ Devices []row }
		query := url.Values{"keys": {"false"}, "after": {after}, "limit": {strconv.Itoa(min(pageSize, len(s.devices)-len(rows)))}}
		if err := u.Call(ctx, http.MethodGet, "/devices", query, nil, nil, &page); err != nil {
			return err
		}
		if len(page.Devices) == 0 {
			return fmt.Errorf("the list ends after %d of %d devices", len(rows), len(s.devices))
		}
		rows = append(rows, page.Devices...)
	}
	if !u.limited {
		return nil
	}
	return s.check(rows)
}

// query reads the twins, as the console's list of devices does.
func (s *site) query(ctx context.Context, u user, _ int) error {
	text := "SELECT * FROM devices"
	if !u.limited {
		text += " WHERE " + condition
	}
	body, _ := json.Marshal(map[string]string{"query": text}) // strings cannot fail
	header := http.Header{"X-Ms-Max-Item-Count": {strconv.Itoa(pageSize)}}
	var rows []row
	for {
		answer, answerHeader, err := u.read(ctx, http.MethodPost, "/query", nil, header, body)
		var page []row
		if err == nil {
			err = json.Unmarshal(answer, &page)
		}
		if err != nil {
			return err
		}
		rows = append(rows, page...)
		next := answerHeader.Get("X-Ms-Continuation")
		if next == "" {
			return s.check(rows)
		}
		header.Set("X-Ms-Continuation", next)
	}
}

// aggregate reads all of the site's readings.
func (s *site) aggregate(ctx context.Context, u user, _ int) error {
	where := ""
	if !u.limited && !s.isAll {
		where = " WHERE deviceId IN ('" + strings.Join(s.devices, "','") + "')"
	}
	body := map[string]string{"query": "SELECT deviceId, COUNT(*) AS n, MAX(temperature) AS hottest FROM devices" + where + " GROUP BY deviceId", "from": s.from}
	var answer struct{ Rows []row }
	if err := u.Call(ctx, http.MethodPost, "/sql", nil, nil, body, &answer); err != nil {
		return err
	}
	if i := slices.IndexFunc(answer.Rows, func(r row) bool { return r.N != s.each }); i >= 0 {
		return fmt.Errorf("device %s has %d readings instead of %d", answer.Rows[i].DeviceID, answer.Rows[i].N, s.each)
	}
	return s.check(answer.Rows)
}

// messages reads the history of one device, which is another device in each turn.
func (s *site) messages(ctx context.Context, u user, turn int) error {
	id := s.devices[turn*97%len(s.devices)]
	lines, _, err := u.read(ctx, http.MethodGet, "/devices/"+id+"/history", url.Values{"from": {s.from}}, nil, nil)
	if n := bytes.Count(lines, []byte{'\n'}); err == nil && n != s.each {
		return fmt.Errorf("device %s has %d messages instead of %d", id, n, s.each)
	}
	return err
}
