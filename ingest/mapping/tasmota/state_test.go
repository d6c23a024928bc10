package tasmota

import (
	"bytes"
	"encoding/json"
	"testing"
)

func TestOnlyMessagesWithASecretAreRedacted(t *testing.T) {
	for _, tc := range []struct {
		topic, payload string
		isSecret       bool
	}{
		{"stat/plug/RESULT", `{"MqttPassword":"x"}`, true},
		{"home/plug/stat/PASSWORD", `{"Password1":"x"}`, true},
		{"stat/plug/RESULT", `{"IfxToken":"x`, true},
		{"stat/plug/LOGGING", `12:00:00.000 CMD: webpassword x`, true},
		{"tele/plug/RESULT", `{"MqttPassword":"x"}`, true},
		{"tele/plug/RESULT", `{"RfReceived":{"Data":"A1"}}`, false},
		{"cmnd/plug/TmToken", `x`, true},
		{"cmnd/plug/Password", `x`, true},
		{"cmnd/plug/Backlog", `SSId2 home; Password2 x`, true},
		{"cmnd/plug/Backlog", `SSId home; Password x`, true},
		{"cmnd/plug/MqttPassword2", `x`, true},
		{"cmnd/plug/Password3", `x`, true},
		{"stat/plug/LOGGING", `12:00:00.000 CMD: Backlog WebPassword2 x`, true},
		{"stat/plug/LOGGING", `12:00:00.000 CMD: password x`, true},
		{"stat/bridge/RESULT", `{"LoRaWanAppKey12":"x"}`, true},
		{"cmnd/plug/Backlog", `Power ON; Delay 10`, false},
		{"cmnd/plug/POWER", `ON`, false},
		{"stat/lock/event", `wrong password`, false},
		{"thermostat/hall", `{"Password1":"x"}`, false},
	} {
		want := tc.payload
		if tc.isSecret {
			want = "{}"
		}
		if got := Redact(tc.topic, []byte(tc.payload)); string(got) != want {
			t.Errorf("%s %s gives %s", tc.topic, tc.payload, got)
		}
	}
}

func TestTheEventsOfInputsStayWhole(t *testing.T) {
	for _, tc := range []struct{ level, payload string }{
		{"BUTTON1", `{"ACTION":"SINGLE"}`},
		{"BUTTON1T", `{"TRIG":"HOLD"}`},
		{"SWITCH1", `{"STATE":"ON"}`},
		{"PIR1", `ON`},
		{"RESULT", `{"IRHVAC":{"Power":"On","Temp":22}}`},
		{"RESULT", `{"SerialReceived":{"pressure":20}}`},
	} {
		if got, ok := State("stat/plug/"+tc.level, []byte(tc.payload)); !ok || string(got) != tc.payload {
			t.Errorf("%s %s gives %s, %v", tc.level, tc.payload, got, ok)
		}
	}
}

func FuzzState(f *testing.F) {
	f.Add([]byte(`{"POWER":"ON","MqttPassword":"x","Status":{"Power":1},"Door":{"Action":"ON"}}`))
	f.Add([]byte(`{"StatusSNS":{"t":nan}}`))
	f.Fuzz(func(t *testing.T, payload []byte) {
		state, ok := State("stat/plug/RESULT", payload)
		if !ok {
			return
		}
		if !bytes.Equal(state, payload) && !json.Valid(state) {
			t.Fatalf("%q is not JSON", state)
		}
		if again, ok := State("stat/plug/RESULT", state); !ok || !bytes.Equal(again, state) {
			t.Fatalf("%q has more than state: %q", state, again)
		}
	})
}
