package tracker

import (
	"bytes"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestABackupHasNoValuesFromBeforeAnErasure(t *testing.T) {
	const values = `{"note":"away"}`
	message := &messageRecord{Time: 5, Values: values}
	raised := func(at windows.Tick, deviceID string, expires *windows.Tick) []byte {
		return encode(entryRecord{Alarm: &alarmRecord{Raises: []windows.Tick{at}, DeviceID: deviceID, Values: values, Present: message, Expires: expires}})
	}
	cleared := new(windows.Tick(99))

	for name, c := range map[string]struct {
		key              string
		value            []byte
		stays, hasValues bool
	}{
		"a cleared alarm":      {key: "ahot/home", value: raised(5, "", cleared)},
		"an alarm of a site":   {key: "ahot/north", value: raised(5, "home", cleared)},
		"remembered values":    {key: "v01/home", value: []byte(values)},
		"an active alarm":      {key: "ahot/home", value: raised(5, "home", nil), stays: true},
		"a timer":              {key: "ahot/home", value: encode(entryRecord{Timer: message}), stays: true},
		"a message that waits": {key: "ahot/home", value: encode(entryRecord{Clock: &clockRecord{Held: []messageRecord{*message}}}), stays: true},
		"a later alarm":        {key: "ahot/home", value: raised(11, "home", cleared), stays: true, hasValues: true},
		"another device":       {key: "ahot/shop", value: raised(5, "shop", cleared), stays: true, hasValues: true},
	} {
		got, err := WithoutErased(c.key, c.value, map[string]windows.Tick{"home": 10})
		if err != nil || (got != nil) != c.stays || bytes.Contains(got, []byte("away")) != c.hasValues {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}
