package devices

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
)

func TestASuccessCountsOnlyWhenTheTwinConfirmsIt(t *testing.T) {
	h := newRollout(t, 1, 6)
	c := h.definition("c", "100%")
	c.Confirm = "properties.reported.version = 2 OR tags.checked = true"
	h.start(c)
	h.device(device.KindReported, "d000", `{"version":2}`)
	h.device(device.KindReported, "d001", `{"version":2}`)
	h.want("c", "offered offered offered offered offered offered")

	h.report("d000", campaign.RowSucceeded)
	for _, id := range []string{"d001", "d002", "d003", "d004", "d005"} {
		h.feedback(id, campaign.RowSucceeded)
	}
	h.want("c", "succeeded succeeded installing installing installing installing")
	if o := h.offer("d002"); o.Open() || !o.Confirming || h.feedback("d002", campaign.RowSucceeded) {
		t.Errorf("the offer is still open after the success: %+v", o)
	}
	const row = `Wc/d002 {"place":2,"status":"installing","offerId":122163200,"offers":1,"offered":"2023-11-14T22:13:20Z","began":"2023-11-14T22:13:20Z",` +
		`"detail":"reported success; waiting for the twin to match the confirmation condition","confirming":true}`
	if got := h.stored(0); !strings.Contains(got, row) || !strings.Contains(got, `"confirm":"`+c.Confirm+`"`) {
		t.Errorf("stored:\n%s", got)
	}

	h.device(device.KindReported, "d002", `{"version":2}`)
	h.device(device.KindTwin, "d003", `{"tags":{"checked":true}}`)
	h.report("d004", campaign.RowFailed)
	h.device(device.KindReported, "d004", `{"version":2}`)
	h.device(device.KindReported, "d005", `{"version":1}`)
	h.want("c", "succeeded succeeded succeeded succeeded failed installing")
}

func TestDevicesThatFallBackHaltTheCampaign(t *testing.T) {
	h := newRollout(t, 1, 2)
	c := h.definition("c", "1,100%")
	c.Confirm, c.HaltAbove = "properties.reported.version = 2", 5
	h.start(c)
	h.feedback("d000", campaign.RowSucceeded)
	h.run("c")
	h.want("c", "installing waiting")

	h.now = h.now.Add(c.InstallTime + time.Second)
	if got := h.run("c"); got.Status != campaign.Halted || !strings.Contains(h.offer("d000").Detail, "did not match") {
		t.Errorf("the campaign is %s, and the offer is %+v", got.Status, h.offer("d000"))
	}
	h.device(device.KindReported, "d000", `{"version":2}`)
	h.want("c", "failed waiting")
}

func TestAnInvalidConfirmationConditionIsRefused(t *testing.T) {
	h := newRollout(t, 1, 1)
	for _, condition := range []string{"*", " ", "tags.a =", "FROM devices.modules WHERE tags.a = 1"} {
		c := h.definition("c", "100%")
		c.Confirm = condition
		if err := h.act("c", campaign.ActionCreate, c).Err; !errors.Is(err, device.ErrArgument) {
			t.Errorf("%q: %v", condition, err)
		}
	}
}
