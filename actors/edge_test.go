package actors_test

import (
	"errors"
	"testing"

	"github.com/gemello/gemello/device"
)

// An edge device that is made through the node has its modules, and who makes one of
// them before it has credentials gets it.
func TestANewEdgeDeviceHasItsModules(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	put := func(id, module string, edge bool) error {
		_, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: device.Identity{
			DeviceID: id, ModuleID: module, IoTEdge: edge, Auth: device.Auth{Primary: []byte("k"), Secondary: []byte("k")},
		}})
		return err
	}
	if err := errors.Join(put("e1", "", true), put("e1", "$edgeAgent", false)); err != nil {
		t.Fatal(err)
	}
	if err := put("e1", "$edgeAgent", false); !errors.Is(err, device.ErrModuleExists) {
		t.Errorf("made again: %v", err)
	}
	list, err := h.node.Modules(t.Context(), "e1")
	if err != nil || len(list) != 2 || list[0].Identity.Auth.Type != device.AuthSAS || list[1].Identity.ModuleID != "$edgeHub" || list[1].Identity.Auth.Type != device.AuthNone {
		t.Errorf("modules %+v, %v", list, err)
	}
}
