package campaignapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/updates/campaignapi"
)

// oneCampaign keeps one campaign of 30 devices, of which the first has failed.
type oneCampaign struct {
	state campaignapi.State
	row   campaign.Row
	actor string // of the last change
}

func (*oneCampaign) Query(context.Context, *query.Query, query.Cursor, int) (query.Page, error) {
	var page query.Page
	page.Rows = append(page.Rows, []byte(`{"devices":30}`))
	return page, nil
}

func (f *oneCampaign) InGroup(string) campaignapi.Runner { return f }

func (*oneCampaign) Image(_ context.Context, name, version string) (campaign.Image, error) {
	if name != "fw" {
		return campaign.Image{}, fmt.Errorf("%w: %s", device.ErrNoObject, name)
	}
	return campaign.Image{Name: name, Version: version, Size: 9, SHA256: "ab"}, nil
}

func (f *oneCampaign) Create(_ context.Context, c campaign.Campaign, a device.Audit) (campaignapi.State, error) {
	if c.ID == f.state.Campaign.ID {
		return campaignapi.State{}, campaign.ErrExists
	}
	c.Create(apitest.Time)
	err := c.Step(campaign.ActionStart, campaign.Change{Totals: []int64{30}}, apitest.Time)
	part := campaign.Part{Picked: true, Total: 30, Rest: campaign.Counts{Waiting: 30}}
	part.Adopt(&c, 0)
	f.row = campaign.Row{Device: "d", Stage: 1, OfferID: 7, Offered: apitest.Time, Began: apitest.Time}
	f.row.End(campaign.RowFailed, "no room", apitest.Time)
	part.Move(&c, &f.row, campaign.RowWaiting)
	f.state, f.actor = campaignapi.State{Campaign: c, Parts: []campaign.Part{part}}, a.Actor
	return f.state, err
}

func (f *oneCampaign) Get(_ context.Context, id string) (campaignapi.State, error) {
	if id != f.state.Campaign.ID {
		return campaignapi.State{}, campaign.ErrNotFound
	}
	return f.state, nil
}

func (f *oneCampaign) List(context.Context) ([]campaignapi.State, error) {
	return []campaignapi.State{f.state}, nil
}

func (f *oneCampaign) Rows(_ context.Context, _ string, status campaign.RowStatus, after string, limit int) ([]campaign.Row, string, error) {
	return []campaign.Row{f.row}, fmt.Sprint(status, " ", after, " ", limit), nil
}

func (f *oneCampaign) step(action string, haltAbove *float64, a device.Audit) (campaignapi.State, error) {
	f.actor = a.Actor
	err := f.state.Campaign.Step(action, campaign.Change{HaltAbove: haltAbove}, apitest.Time)
	return f.state, err
}

func (f *oneCampaign) Next(_ context.Context, _ string, a device.Audit) (campaignapi.State, error) {
	return f.step(campaign.ActionNext, nil, a)
}

func (f *oneCampaign) Pause(_ context.Context, _ string, a device.Audit) (campaignapi.State, error) {
	return f.step(campaign.ActionPause, nil, a)
}

func (f *oneCampaign) Resume(_ context.Context, _ string, haltAbove *float64, a device.Audit) (campaignapi.State, error) {
	return f.step(campaign.ActionResume, haltAbove, a)
}

func (f *oneCampaign) Cancel(_ context.Context, _ string, a device.Audit) (campaignapi.State, error) {
	return f.step(campaign.ActionCancel, nil, a)
}

func (f *oneCampaign) Offer(_ context.Context, id string) (*campaign.Offer, error) {
	if id != f.row.Device {
		return nil, nil
	}
	return new(f.state.Campaign.NewOffer(id, f.row.OfferID)), nil
}

// AdminClient.Call also compares each request and response with the OpenAPI description.
func TestCampaignRoutes(t *testing.T) {
	f := &oneCampaign{}
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, Now: func() time.Time { return apitest.Time },
		Routes: func(a *api.Admin) []rest.Route { return campaignapi.Routes(f, f, a.Now, a.View) },
	})
	if err != nil {
		t.Fatal(err)
	}
	b := apitest.NewAdminClient(t, admin)
	const valid = `{"update":"fw:2","where":"*"}`
	for _, r := range []struct {
		method, path, body string
		status             int
		want               string
	}{
		{"POST", "campaign-plan", `{"where":"*","stages":"5,10%,50%"}`, 200,
			`{"stage":2,"target":"10%","size":0,"cumulative":5},{"stage":3,"target":"50%","size":10,"cumulative":15}],"leftOut":15}`},
		{"POST", "campaign-plan", `{"where":"*","stages":"5,5"}`, 400, "stages: the stages must grow"},
		{"POST", "campaign-plan", `{"where":"a ="}`, 400, `"column":`},
		{"PUT", "campaigns/c", `{"update":"fw:2","where":" "}`, 400, "where: "},
		{"PUT", "campaigns/c", `{"update":"fw:2","where":"FROM devices.modules"}`, 400, "not modules"},
		{"PUT", "campaigns/c", `{"where":"*"}`, 400, "update: "},
		{"PUT", "campaigns/c", `{"update":"other:2","where":"*"}`, 404, "other"},
		{"PUT", "campaigns/a%2Fb", valid, 400, "invalid campaign ID"},
		{"GET", "campaigns/c", "", 404, "CampaignNotFound"},
		{"PUT", "campaigns/c", valid, 200, `"haltAbovePercent":5,"wait":"1h","installTime":"2h","offerTime":"7d"`},
		{"PUT", "campaigns/c", valid, 409, "CampaignAlreadyExists"},
		{"GET", "campaigns/c", "", 200, `"waitingFor":"4 devices to get the offer"`},
		{"GET", "campaigns", "", 200, `"failures":[{"reason":"no room","devices":1}]`},
		{"GET", "campaigns?status=halted", "", 200, `{"campaigns":[]}`},
		{"GET", "campaigns?status=failed", "", 400, "unknown status"},
		{"GET", "campaigns/c/rows?status=failed&after=x&limit=9999", "", 200, `"next":"failed x 1000"`},
		{"GET", "campaigns/c/rows?status=halted", "", 400, "unknown status"},
		{"GET", "devices/d/offer", "", 200, `{"offer":{"id":7,"campaign":"c"`},
		{"GET", "devices/e/offer", "", 200, `{}`},
		{"POST", "campaigns/c/pause", "", 200, `"status":"paused"`},
		{"POST", "campaigns/c/next", "", 409, "resume it first"},
		{"POST", "campaigns/c/resume", `{"haltAbovePercent":101}`, 400, "haltAbovePercent: "},
		{"POST", "campaigns/c/resume", `{"haltAbovePercent":0.5}`, 200, `"haltAbovePercent":0.5`},
		{"POST", "campaigns/c/resume", `{}`, 200, `"haltAbovePercent":0.5`},
		{"POST", "campaigns/c/next", "", 200, `"stage":3,"created"`},
		{"POST", "campaigns/c/cancel", "", 200, `"status":"cancelled"`},
	} {
		f.actor = ""
		w := b.Call(r.method, "/api/v1/"+r.path, r.body)
		if w.Code != r.status || !json.Valid(w.Body.Bytes()) || !strings.Contains(w.Body.String(), r.want) {
			t.Errorf("%s %s %s: %d %s", r.method, r.path, r.body, w.Code, w.Body)
		}
		if changes := r.method != "GET" && r.path != "campaign-plan" && w.Code == 200; changes && f.actor != "admin" {
			t.Errorf("%s %s is audited with the actor %q", r.method, r.path, f.actor)
		}
	}
}
