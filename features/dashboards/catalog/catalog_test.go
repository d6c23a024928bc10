package catalog

import (
	"errors"
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
)

func newCatalog() (*Catalog, *dashboardtest.Settings) {
	s := &dashboardtest.Settings{}
	return New(s, new(dashboardtest.Past).Now), s
}

func TestTheStoredBytes(t *testing.T) {
	c, s := newCatalog()
	d := &definition.Dashboard{
		Name: "d", Description: "about",
		Variables: []definition.Variable{
			{Name: "a", Label: "A", Default: 0.0, Required: true, Values: []any{0.0, "x", true}},
			{Name: "b", Query: definition.Query{Devices: "SELECT deviceId FROM devices"}},
		},
		Panels: []definition.Panel{
			{
				Title: "N", Description: "n", Kind: definition.Number, Range: "5m", Query: definition.Query{SQL: "SELECT COUNT(*) FROM t"},
				Unit: "u", Decimals: new(0), Min: new(0.0), Max: new(9.5), Thresholds: []definition.Threshold{{Value: 1, Color: "red", Label: "l"}}, Builder: map[string]any{"k": 1},
			},
			{Kind: definition.Alarms, Rule: "r", Severity: "major", Device: "@b"},
		},
	}
	if err := d.Normalize(); err != nil {
		t.Fatal(err)
	}
	stored, _, err := c.Put(t.Context(), d, device.Audit{})
	want := `{"version":6,"etag":"` + stored.ETag + `","updated":"2030-01-02T12:00:00Z","name":"d","title":"d","description":"about","range":"1h",` +
		`"variables":[{"name":"a","label":"A","default":0,"required":true,"values":[0,"x",true]},{"name":"b","devices":"SELECT deviceId FROM devices"}],` +
		`"panels":[{"id":"n","title":"N","description":"n","kind":"number","width":3,"height":1,"range":"5m","sql":"SELECT COUNT(*) FROM t",` +
		`"unit":"u","decimals":0,"min":0,"max":9.5,"thresholds":[{"value":1,"color":"red","label":"l"}],"builder":{"k":1}},` +
		`{"id":"alarms","kind":"alarms","width":6,"height":2,"rule":"r","severity":"major","device":"@b"}]}`
	if values, _ := s.WithPrefix(""); err != nil || string(values["dashboard/d"]) != want {
		t.Errorf("the settings are %s (%v)", values, err)
	}

	if d.Panels[0].By = "later"; d.Normalize() == nil {
		t.Error("a panel goes by an unknown time")
	}
	d.Panels[0].By = "measured"
	stored, _, err = c.Put(t.Context(), d, device.Audit{})
	if e, _ := c.Get(t.Context(), "d"); err != nil || stored.Version != 6 || e.Err != nil || !e.Panels[0].Measured() {
		t.Errorf("a panel by measurement is stored as %+v (%v)", e, err)
	}
}

func TestTheStoredFormOfAnAudienceOrAZone(t *testing.T) {
	t.Parallel()
	for members, d := range map[string]definition.Dashboard{
		`"audience":["tags.a = 1"],"range":"1h"`: {Audience: definition.Audience{"tags.a = 1"}},
		`"timeZone":"Europe/Rome","range":"1h"`:  {TimeZone: "Europe/Rome"},
		`"range":"last-month"`:                   {Range: definition.LastMonth},
	} {
		c, s := newCatalog()
		d.Name = "d"
		if err := d.Normalize(); err != nil {
			t.Fatal(err)
		}
		stored, _, err := c.Put(t.Context(), &d, device.Audit{})
		want := `{"version":6,"etag":"` + stored.ETag + `","updated":"2030-01-02T12:00:00Z","name":"d","title":"d",` + members + `,"variables":[],"panels":[]}`
		if values, _ := s.WithPrefix(""); err != nil || string(values["dashboard/d"]) != want || c.Cached("d").Err != nil {
			t.Errorf("the settings are %s (%v), want %s", values, err, want)
		}
	}
}

func TestANewDashboardDoesNotInheritThePicturesOfItsNamesake(t *testing.T) {
	t.Parallel()
	c, s := newCatalog()
	if err := s.Transact(t.Context(), func(map[string][]byte) ([]settings.Entry, error) {
		return []settings.Entry{{Key: pictureKey("d", "plan"), Value: []byte(`{"version":1,"data":"AA=="}`)}}, nil
	}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Put(t.Context(), &definition.Dashboard{Name: "d"}, device.Audit{}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Picture("d", "plan"); !errors.Is(err, device.ErrNoObject) {
		t.Errorf("the old picture gives %v", err)
	}
}

func TestANewerFormatIsKeptUntilItIsDeleted(t *testing.T) {
	c, s := newCatalog()
	if err := s.Transact(t.Context(), func(map[string][]byte) ([]settings.Entry, error) {
		return []settings.Entry{{Key: "dashboard/d", Value: []byte(`{"version":7,"title":"T"}`)}}, nil
	}); err != nil {
		t.Fatal(err)
	}
	if list, err := c.List(t.Context()); err != nil || len(list) != 1 || list[0].Name != "d" || list[0].Err == nil {
		t.Errorf("the list is %+v (%v)", list, err)
	}
	if _, _, err := c.Put(t.Context(), &definition.Dashboard{Name: "d"}, device.Audit{}); !errors.Is(err, rest.ErrConflict) {
		t.Errorf("replacing it gave %v", err)
	}
	if err := c.Delete(t.Context(), "d", device.Audit{}); err != nil || c.Cached("d") != nil {
		t.Errorf("deleting it gave %v", err)
	}
}

func TestTheNumberOfDashboardsIsLimited(t *testing.T) {
	c, _ := newCatalog()
	for i := range MaxDashboards + 1 {
		_, _, err := c.Put(t.Context(), &definition.Dashboard{Name: fmt.Sprint(i)}, device.Audit{})
		if errors.Is(err, rest.ErrConflict) != (i == MaxDashboards) {
			t.Fatalf("dashboard %d: %v", i, err)
		}
	}
	if _, _, err := c.Put(t.Context(), &definition.Dashboard{Name: "0", Title: "new"}, device.Audit{}); err != nil {
		t.Errorf("a change at the limit: %v", err)
	}
}
