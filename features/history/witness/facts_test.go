package witness

import (
	"encoding/json"
	"testing"
)

func TestTheStoredFormat(t *testing.T) {
	const stored = `{"version":1,"topicId":"00ff","replaced":500,"rests":[{"partition":2,"end":70,"since":900}],"imported":{"from":1,"to":9},"forgotten":400,"rewritten":{"from":2,"to":8},"unannounced":{"from":3,"to":7},"kept":{"for":600,"since":300}}`
	f, err := decode("t", []byte(stored))
	if again, _ := json.Marshal(f); err != nil || string(again) != stored {
		t.Errorf("the facts become %s: %v", again, err)
	}
	if _, known := f.ArrivedBy("00aa", 2, 70); known {
		t.Error("a rest applies to another topic")
	}
	if _, err := decode("t", []byte(`{"version":2}`)); err == nil {
		t.Error("a newer version is accepted")
	}
}
