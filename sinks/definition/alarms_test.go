package definition

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestTheOptionsOfAlarmSinksAreChecked(t *testing.T) {
	const mail = `"alarms":true,"smtp":"smtp://h",`
	for options, key := range map[string]string{
		mail + `"email":["Ops <a@x.org>"],"sender":"b@x.org","consoleUrl":"https://h/x"`: "",
		`"alarms":true,"webhook":"https://h","separate":true`:                            "",
		`"alarms":true,"action":"method"`:                                                "alarms",
		`"alarms":true,"files":"f"`:                                                      "alarms",
		`"topic":"t","email":["a@x.org"],"smtp":"smtp://h"`:                              "alarms",
		`"alarms":true,"webhook":"https://h","quiet":"1m"`:                               "quiet",
		`"topic":"t","webhook":"https://h","separate":true`:                              "separate",
		`"alarms":true,"email":["a@x.org"]`:                                              "smtp",
		mail + `"email":["ops"]`:                                                         "email",
		mail + `"email":["\"a> b\"@x.org"]`:                                              "email",
		mail + `"email":["a@x.org"],"sender":"a@x.org\r\nBcc: b@x.org"`:                  "sender",
		mail + `"email":["a@x.org"],"consoleUrl":"hub:8080"`:                             "console_url",
	} {
		s := Sink{Name: "s"}
		if err := json.Unmarshal([]byte("{"+options+"}"), &s); err != nil {
			t.Fatal(err)
		}
		if err := s.Validate(); (err == nil) != (key == "") || err != nil && err.Key != key {
			t.Errorf("%s: got %v, want an error of the option %q", options, err, key)
		}
	}
}

func TestAMailPasswordIsKeptOnlyForTheSameServer(t *testing.T) {
	stored := Sink{Email: []string{"a@x.org"}, SMTP: "smtp://token@h:587", SMTPPassword: "secret", SMTPCA: "ca"}
	for _, c := range []struct {
		next Sink
		kept bool
	}{
		{Sink{}, true}, {Sink{Email: []string{"b@x.org"}}, true}, {Sink{SMTP: stored.SMTP}, true},
		{Sink{SMTP: "smtp://token@other:587"}, false}, {Sink{SMTPCA: "other"}, false}, {Sink{Webhook: "https://h"}, false},
	} {
		if c.next.KeepSecrets(&stored); (c.next.SMTPPassword != "") != c.kept {
			t.Errorf("got %+v", c.next)
		}
	}
	shown, _ := json.Marshal(stored.Redacted())
	if stored.Destination() != "a@x.org via h:587" || strings.Contains(string(shown), "secret") || strings.Contains(string(shown), "token") {
		t.Errorf("got %s and %s", stored.Destination(), shown)
	}
}

func TestAnAlarmSinkOfVersion3ReadsBack(t *testing.T) {
	const stored = `{"version":3,"id":"abc","definition":{"name":"s","topic":"alarm-events","from":"now","alarms":true,"consoleUrl":"https://h",` +
		`"email":["a@x.org"],"sender":"b@x.org","smtpPlain":true},"sealed":"AQI=","kind":"email","destination":"d","created":"2030-01-02T03:04:05Z"}`
	s, err := DecodeStored([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(s); string(again) != stored {
		t.Errorf("got %s", again)
	}
}
