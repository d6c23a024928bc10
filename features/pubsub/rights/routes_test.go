package rights_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/pubsub/rights"
	"github.com/gemello/gemello/features/pubsub/rightsapi"
	"github.com/gemello/gemello/internal/users"
)

func TestRoutes(t *testing.T) {
	r := rights.NewRig(t)
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, Users: &apitest.MemoryUsers{},
		Routes: func(*api.Admin) []rest.Route { return rightsapi.Routes(rightsapi.Options{Rights: r.Keeper}) },
	})
	if err != nil {
		t.Fatal(err)
	}
	c := apitest.NewAdminClient(t, admin)
	const path, rule, ask = "/api/v1/mqtt/rules", `{"user":"ops","publish":["plug/rpc"]}`, "/api/v1/mqtt/rights?topic=plug/x&"
	apitest.Expect(t, c.Call("POST", path, rule), http.StatusNotFound, "gemello user create")
	r.CreateUser("ops", users.Operator)
	r.CreateDevice("plug")
	apitest.Expect(t, c.Call("GET", ask+"device=plug", ""), http.StatusOK, "default topics")
	created := apitest.Expect(t, c.Call("POST", path, rule), http.StatusCreated, "an operator may use all topics", "plug no longer has plug/#", "mqtt.broker")
	var stored rightsapi.Rule
	if err := json.Unmarshal(created.Body.Bytes(), &stored); err != nil {
		t.Fatal(err)
	}
	apitest.Expect(t, c.Call("POST", path, rule), http.StatusOK, stored.ID)
	apitest.Expect(t, c.Call("POST", path, `{"devices":"status = 'enabled'","publish":["a"]}`), http.StatusBadRequest, "only tags")
	apitest.Expect(t, c.Call("GET", path, ""), http.StatusOK, stored.ID, "cmnd/{id}/#")
	apitest.Expect(t, c.Call("GET", ask+"device=plug", ""), http.StatusOK, `"allowed":false`, "the rule "+stored.ID, "gemello mqtt allow --device plug")
	apitest.Expect(t, c.Call("GET", ask+"device=other", ""), http.StatusNotFound)
	apitest.Expect(t, c.Call("GET", ask+"device=plug&user=ops", ""), http.StatusBadRequest)
	apitest.Expect(t, c.Call("GET", "/api/v1/mqtt/rights?user=ops&topic=$iothub/twin/GET", ""), http.StatusBadRequest, "Azure")
	apitest.Expect(t, c.As(c.CreateUser("operator", users.Operator), "DELETE", "mqtt/rules/"+stored.ID, ""), http.StatusForbidden)
	apitest.Expect(t, c.Call("DELETE", path+"/"+stored.ID, ""), http.StatusNoContent)
	apitest.Expect(t, c.Call("DELETE", path+"/"+stored.ID, ""), http.StatusNotFound, "gemello mqtt rules")
}
