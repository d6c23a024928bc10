package users

import (
	"strings"
	"testing"
)

func TestGroupTopicsOpenNoRecordsAndNoTopicOfTheHub(t *testing.T) {
	u := User{Role: Viewer, Devices: "tags.a = 1", Topics: []string{"prices"}, GroupTopics: []string{"*", "hub.*"}, AlarmTopics: []string{"alarms"}}
	if u.MayRead("hub", "daily") || !u.MayReadGroupRows("hub", "daily") {
		t.Error("daily must give only the group's rows")
	}

	for _, topic := range []string{"prices", "alarms", "hub.events", "hub.twins", "hub.state"} {
		if u.MayReadGroupRows("hub", topic) {
			t.Errorf("%s counts as a group topic", topic)
		}
	}

	if u.RecordFormat() <= TagsRecordFormat {
		t.Errorf("a user with group topics has the format %d", u.RecordFormat())
	}
}

func TestGroupTopicsThatCannotApplyAreRefused(t *testing.T) {
	const group = "tags.a = 1"
	for want, u := range map[string]User{
		"limited to devices": {Role: Viewer, GroupTopics: []string{"daily"}},
		"give all rows":      {Role: Viewer, Devices: group, Topics: []string{"d*"}, GroupTopics: []string{"daily"}},
		"hub's own topics":   {Role: Viewer, Devices: group, GroupTopics: []string{"hub.events"}},
		"invalid topic":      {Role: Viewer, Devices: group, GroupTopics: []string{"a b"}},
	} {
		if err := u.ValidateRights("hub"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v gives %v, want %q", u, err, want)
		}
	}
}
