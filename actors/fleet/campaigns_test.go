package fleet

import (
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/windows"
)

func TestAConfirmationConditionWaitsForTheUpgrade(t *testing.T) {
	stages, err := campaign.ParseStages("100%")
	if err != nil {
		t.Fatal(err)
	}
	cs := &Campaigns{o: CampaignOptions{Rules: func() (uint32, error) { return uint32(windows.Rules3), nil }}}
	c := campaign.Campaign{
		ID: "c", Image: campaign.Image{Name: "fw", Version: "2"}, Condition: "*", Confirm: "tags.checked = true",
		Stages: stages, InstallTime: time.Hour, OfferTime: time.Hour,
	}
	if _, err := cs.Create(t.Context(), c, device.Audit{}); !errors.Is(err, campaign.ErrState) {
		t.Errorf("Create returned %v", err)
	}
}
