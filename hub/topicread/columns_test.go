package topicread

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/gemello/gemello/device/alarm"
)

func TestTheDeclaredColumnsAreThoseOfAnAlarmEvent(t *testing.T) {
	row, err := json.Marshal(alarm.Event{By: "a", Note: "n", Reason: alarm.RuleDeleted, Notify: []string{"s"}, Description: "d"})
	var members map[string]any
	if err := errors.Join(err, json.Unmarshal(row, &members)); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, c := range alarmColumns() {
		names = append(names, c.Name)
	}
	slices.Sort(names)
	if !slices.Equal(names, slices.Sorted(maps.Keys(members))) {
		t.Errorf("the columns are %v, but a row is %s", names, row)
	}
}
