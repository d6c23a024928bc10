package verify

import (
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestRecordsOfDevicesAreToldWithoutWhoAsked(t *testing.T) {
	rec := &eventlog.Record{Partition: 3, Offset: 41, Headers: []eventlog.Header{
		{Key: "kind", Value: []byte("settle")}, {Key: "actor", Value: []byte("device:d")}, {Key: "session", Value: []byte("s1")}, {Key: "outcome", Value: []byte("complete")},
	}}
	if got, want := recordInWords(rec), "settle at 3/41 session=s1 outcome=complete"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got := deviceNames.FindString("message 3 of device-4x2, by n1,"); got != "device-4x2" {
		t.Errorf("%q", got)
	}
}
