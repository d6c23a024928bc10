package device

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestJobMessageIsCheckedWhenTheJobIsCreated(t *testing.T) {
	parse := func(message string) (Job, error) {
		return ParseJob("j", []byte(`{"type":"scheduleCloudToDeviceMessage","cloudToDeviceMessage":`+message+`}`))
	}
	for message, want := range map[string]error{
		`null`:                         ErrArgument,
		`{"text":"hi"}`:                ErrArgument,
		`{"ack":"loud"}`:               ErrArgument,
		`{"properties":{"$.mid":"x"}}`: ErrArgument,
		`{"ttlInSeconds":-1}`:          ErrArgument,
		`{"ttlInSeconds":172801}`:      ErrArgument,
		`{"ttlInSeconds":1,"expiry":"2026-01-02T03:04:05Z"}`:      ErrArgument,
		`{"body":"` + strings.Repeat("x", MaxCommandBytes) + `"}`: ErrTooLarge, // the message ID counts too
	} {
		if _, err := parse(message); !errors.Is(err, want) {
			t.Errorf("%.60s: error %v, want %v", message, err, want)
		}
	}

	j, err := parse(`{"bodyBase64":"AAE=","ttlInSeconds":60,"properties":{"a":"1"}}`)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	c, err := j.Command(Ref{Device: "d1"}, now)
	if err != nil || string(c.Body) != "\x00\x01" || c.MessageID != "j" || !c.Expires.Equal(now.Add(time.Minute)) || !strings.HasSuffix(c.Bag, "&a=1") {
		t.Errorf("command %+v, %v", c, err)
	}
}
