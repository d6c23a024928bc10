package conditions

import (
	"fmt"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows/remark"
)

// planHiddenDevice makes the scanner read the payload's deviceId, which the sender's ID hides.
func (e *Evaluator) planHiddenDevice(p *planner) {
	e.hiddenID = nil
	if e.topic == "" && len(e.watching) > 0 {
		c, _ := Compile(alarm.Rule{Key: "payload.deviceId"}) // the text is constant
		e.hiddenID = p.derive(c.key)
	}
}

// watchHiddenDevice notes a field that has reached an alarm of the current event with another deviceId before.
// One name that differs from the sender's is harmless, and many examples of Azure's SDKs send such a name.
func (e *Evaluator) watchHiddenDevice() {
	id := e.hiddenID
	if id == nil {
		return
	}
	e.deriveKey(id)
	if id.problem != "" || id.text == e.envelope.DeviceID {
		return
	}
	for _, r := range e.watching {
		if !e.concerns(r) || r.key.problem != "" {
			continue
		}
		for _, m := range r.members {
			if !m.inPayload || m.of.env.Operand(m.operand).IsNull() {
				continue
			}
			if other := e.origins.Note(id.text, "deviceId", r.tracked.Name, e.envelope.DeviceID, r.key.text, m.name); other != "" {
				e.note(r, remark.Event{Kind: remark.OtherDevice, Text: fmt.Sprintf("%s of %.120q and of %.120q share one alarm", m.name, other, id.text)})
				break
			}
		}
	}
}
