package backup

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestAPositionInABackupKeepsItsFormat(t *testing.T) {
	const stored = `{"version":1,"course":{"version":0,"current":{"edited":true,"starts":{"t":[{"offset":3,"end":7,"written":[10]}]},"written":[20]}},` +
		`"topicIds":{"t":"0a"},"queries":[{"sources":["t"],"state":["a"]}],"lookback":5,"lost":["b"],"inexact":true}`

	at, err := parsePosition([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	if again, err := json.Marshal(at); string(again) != stored {
		t.Errorf("the position is written as %s (%v)", again, err)
	}

	for good, bad := range map[string]string{`"version":1`: `"version":2`, "[20]": "[]"} {
		if _, err := parsePosition([]byte(strings.Replace(stored, good, bad, 1))); err == nil {
			t.Errorf("a position with %s was accepted", bad)
		}
	}
}
