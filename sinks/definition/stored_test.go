package definition

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestTheStoredFormKeepsItsBytes(t *testing.T) {
	const stored = `{"version":1,"id":"abc","definition":{"name":"archive","topic":"t","from":"now","files":"history"},"sealed":"AQI=",` +
		`"kind":"files","destination":"history","created":"2030-01-02T03:04:05Z","paused":true,` +
		`"startTopic":"AAECAwQFBgcICQoLDA0ODw==","startOffsets":{"0":7,"1":0},"lost":3,"lostAt":"2030-01-03T00:00:00Z"}`
	s, err := DecodeStored([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(s); string(again) != stored || s.StartOffsets[0] != 7 {
		t.Errorf("got %s", again)
	}
	if _, err := DecodeStored([]byte(strings.Replace(stored, `"version":1`, `"version":8`, 1))); err == nil {
		t.Error("a later version was accepted")
	}
}

func TestAnMQTTSinkOfVersion4ReadsBack(t *testing.T) {
	const stored = `{"version":4,"id":"abc","definition":{"name":"s","topic":"t","mqtt":"r/{{a}}","retain":true,"qos":"1"},"sealed":"AQI=",` +
		`"kind":"mqtt","destination":"r/{{a}}","created":"2030-01-02T03:04:05Z"}`
	s, err := DecodeStored([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(s); string(again) != stored {
		t.Errorf("got %s", again)
	}
}

func TestTheOptionsOfVersion2ReadBack(t *testing.T) {
	for _, option := range []string{"authorization", "headers", "s3SessionToken", "s3Addressing"} {
		stored := `{"version":2,"id":"abc","definition":{"name":"s","topic":"t","` + option + `":"x"},"sealed":"AQI=",` +
			`"kind":"files","destination":"d","created":"2030-01-02T03:04:05Z"}`
		s, err := DecodeStored([]byte(stored))
		if err != nil {
			t.Fatal(err)
		}
		if again, _ := json.Marshal(s); string(again) != stored {
			t.Errorf("got %s", again)
		}
	}
}
