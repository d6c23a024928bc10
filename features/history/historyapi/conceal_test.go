package historyapi

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

func TestOnlyAdminsSeeTheLocationInErrorsAndWarnings(t *testing.T) {
	const location, file = "/srv/private", "devices/day/lost.parquet"
	b := newBench(t, damagedPart(location+"/"+file, message("d", 50, `{}`)))
	b.service.Location = location
	viewer, send := b.CreateUser("vic", users.Viewer), b.serve()
	for _, b.down = range []error{
		nil,
		&history.FileError{Name: location + "/" + file, Err: &fs.PathError{Op: "open", Path: location, Err: fs.ErrNotExist}},
		&history.FileError{Name: location + "/" + file, Err: errors.New("private.example.com refused the connection")},
		fmt.Errorf("%s/%s belongs to another hub", location, file),
	} {
		for _, r := range [][3]string{
			{"POST", "sql", request(hottest, "")},
			{"POST", "sql", request(hottest, `,"skipDamaged":true`)},
			{"GET", "devices/d/history"},
			{"GET", "devices/d/history?skipDamaged=true"},
			{"GET", "devices/d/history/chart"},
		} {
			var statuses []int
			for _, secret := range []string{viewer, apitest.Token} {
				resp, content, err := send(t.Context(), secret, r[0], r[1], r[2], "")
				if err != nil {
					t.Fatal(err)
				}
				statuses = append(statuses, resp.StatusCode)
				if all := fmt.Sprint(resp.Header, string(content)); !strings.Contains(all, file) || strings.Contains(all, "private") != (secret != viewer) {
					t.Errorf("%v, as a viewer %t: %s", r, secret == viewer, all)
				}
			}
			if statuses[0] != statuses[1] {
				t.Errorf("%v with %v: the statuses %v differ", r, b.down, statuses)
			}
		}
	}
}
