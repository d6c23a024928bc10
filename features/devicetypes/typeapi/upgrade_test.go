package typeapi

import (
	"testing"

	"github.com/gemello/gemello/device"
)

func TestASettingThatOlderNodesWouldIgnoreWaitsForTheUpgrade(t *testing.T) {
	t.Parallel()
	const drivers = `"drivers":[{"format":"bytes","envelope":"lorawan","each":"e","pairs":{"name":"n","value":["v"]},"maxAge":"7d"}]`
	const wrapped = `{"devices":"deviceId = 'a'","fields":[{"name":"x","type":"number"}],` + drivers + `}`
	r := newRig(t)
	r.notUpgraded = device.ErrUnavailable
	r.expect("PUT /types/heater", heater, 201)
	r.expect("PUT /types/wrapped", wrapped, 503)
	r.notUpgraded = nil
	r.expect("PUT /types/wrapped", wrapped, 201)
	r.expect("GET /types/wrapped", "", 200, drivers)
}
