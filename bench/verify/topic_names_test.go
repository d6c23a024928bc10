package verify

import (
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestResultTopicsDoNotCollideWithTheHubsTopicsOnKafka(t *testing.T) {
	names := reflect.ValueOf(eventlog.NamesOf("hub"))
	for i := range names.NumField() {
		own := names.Field(i).String()
		for _, q := range queries {
			if q.into("hub") == strings.ReplaceAll(own, ".", "_") {
				t.Errorf("%s collides with %s", q.into("hub"), own)
			}
		}
	}
}
