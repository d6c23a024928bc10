package admission

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/password"
)

// deviceView returns a twin as its owner receives it. Only $edgeAgent receives registry passwords in
// plain text, and only in its desired properties. If reported properties were opened too, any gateway
// could report the sealed password of another deployment and read it back.
func (g *Hub) deviceView(doc *device.Document) []byte {
	view := doc.Twin.AppendDeviceView(nil)
	var sections struct{ Desired, Reported json.RawMessage }
	if doc.Identity.ModuleID != password.Module || json.Unmarshal(view, &sections) != nil {
		return view
	}
	return fmt.Appendf(nil, `{"desired":%s,"reported":%s}`, password.OpenDesired(g.sealer, sections.Desired), sections.Reported)
}
