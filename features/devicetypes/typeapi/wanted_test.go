package typeapi

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/typefile"
)

func (*rig) CheckCall(context.Context, device.Ref, string, bool) error { return nil }

func (*rig) Latest(context.Context, device.Ref) (latest.Report, error) { return latest.Report{}, nil }

func (r *rig) Wanted(context.Context, device.Ref) ([]device.Wanted, error) { return r.wanted, nil }

func (r *rig) ChangeWanted(_ context.Context, _ device.Ref, a device.Audit) (int, error) {
	r.noted = append(r.noted, a.Fields)
	return 0, nil
}

func TestTheStateOfADesiredPropertyComesFromTheTwin(t *testing.T) {
	t.Parallel()
	typ, err := typefile.Parse("t.yaml", []byte(`
devices: "*"
fields:
  c: {type: number, write: desired.room, payload: '{"__t": "c", "c": {{value}}}'}
  f: {type: number, write: desired.f}
drivers: [{select: {f: (f - 32) / 1.8}, write: {f: f * 1.8 + 32}}]`), typefile.Options{})
	if err != nil {
		t.Fatal(err)
	}
	note := device.Wanted{Field: "f", Value: []byte("21"), Desired: []byte("69.8"), By: "ana", Time: testNow}
	for _, c := range []struct {
		field, desired, reported string
		online                   bool
		want                     string
	}{
		{"c", `{"room":{"c":21}}`, `{"room":{"c":19}}`, false, "19, 21 queued by "},
		{"c", `{"room":{"c":21}}`, `{"room":{"c":21.0}}`, false, "21"},
		{"c", `{"room":{"c":21}}`, `{"room":{"c":{"value":21,"ac":202,"av":2}}}`, true, "21, 21 sent by "},
		{"c", `{"room":{"c":21}}`, `{"room":{"c":{"value":19,"ac":400,"av":2}}}`, true, "19, 21 failed by "},
		{"c", `{"room":{"c":21}}`, `{"room":{"c":{"value":19,"ac":400,"av":1}}}`, true, "19, 21 sent by "},
		{"f", `{"f":69.8}`, `{"f":68}`, true, ", 21 sent by ana"}, // 68 is not in the field's unit
		{"f", `{"f":69.8}`, `{"f":69.80000305175781}`, true, "21"},
		{"f", `{"f":50}`, `{}`, true, ""},
	} {
		doc := device.Document{Twin: device.NewTwin()}
		doc.Presence.Connected = c.online
		_, err1 := doc.Twin.ApplyDesired([]byte(c.desired), testNow)
		_, err2 := doc.Twin.ApplyReported([]byte(c.reported), testNow)
		if err := cmp.Or(err1, err2); err != nil {
			t.Fatal(err)
		}
		to := target{Type: typ, doc: &doc, now: testNow, notes: []device.Wanted{note}}
		state := to.stateOf(typ.Field(c.field), nil)
		got := string(state.Value)
		if w := state.Wanted; w != nil {
			got += fmt.Sprintf(", %s %s by %s", w.Value, w.State, w.By)
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestAMessageThatLeftTheQueueIsSentOnlyIfItWasDelivered(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		end      device.CommandEnd
		reported time.Duration
		want     string
	}{
		{device.EndSuccess, time.Second, "sent "},
		{device.EndSuccess, time.Hour, "failed the device got the value, but has since reported another"},
		{device.EndExpired, 0, "failed the message expired"},
		{device.EndPurged, 0, "failed the message was removed"},
		{"", 0, "failed the message was removed"},
	} {
		note := &device.Wanted{Sequence: 1, End: c.end, Ended: testNow}
		if w := delivered(note, note, testNow.Add(c.reported)); !strings.HasPrefix(w.State+" "+w.Reason, c.want) || w.Withdrawable == (w.State == Sent) {
			t.Errorf("%+v: got %+v", c, w)
		}
	}
}

func TestWritesLeaveNotes(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.expect("PUT /types/heater", heater, 201)
	r.expect("POST /devices/a/fields", `{"boost":1,"mode":"a","eco":true}`, 200)
	if len(r.noted) != 3 {
		t.Errorf("the notes are %q", r.noted)
	}
	r.expect("DELETE /devices/a/fields/mode", "", 409, "no value of mode is waiting")
	r.wanted = []device.Wanted{{Field: "mode", Value: []byte(`"a"`), Sequence: 7, Queued: &device.Command{}}}
	r.expect("DELETE /devices/a/fields/MODE", "", 200, `{"name":"mode","value":"a"}`)
}
