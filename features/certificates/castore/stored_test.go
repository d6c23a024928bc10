package castore

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestTheStoredBytes(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2027, 1, n, 0, 0, 0, 0, time.UTC) }
	list := []storedCA{
		{ID: "b2", Chain: [][]byte{{1}, {2}}, Key: []byte{3}, History: History{Imported: true, Created: day(2)}},
		{ID: "a1", Chain: [][]byte{{4}}, Key: []byte{5}, History: History{Created: day(1), Retired: day(2), Until: day(9)}},
	}
	const want = `{"version":1,"cas":[{"id":"b2","chain":["AQ==","Ag=="],"key":"Aw==","imported":true,"created":"2027-01-02T00:00:00Z"},` +
		`{"id":"a1","chain":["BA=="],"key":"BQ==","created":"2027-01-01T00:00:00Z","retired":"2027-01-02T00:00:00Z","until":"2027-01-09T00:00:00Z"}]}`
	if got, err := encode(list); err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
	if got, err := decode([]byte(want)); err != nil || !reflect.DeepEqual(got, list) {
		t.Errorf("got %v, %v", got, err)
	}
	if _, err := decode([]byte(`{"version":2}`)); err == nil || !strings.Contains(err.Error(), "upgrade") {
		t.Errorf("a newer version gives %v", err)
	}
	if got := keyContext("a1"); got != "device-ca/a1" {
		t.Errorf("the key is sealed for %q", got)
	}
}
