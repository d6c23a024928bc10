package node

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/features/alarms/tryout"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestPanelsSayThatDeadSensorsAreUnknown(t *testing.T) {
	slowInParallel(t)
	address := logtest.Serve(t, logtest.Options{}).Addr()
	start := func(name string) historyNode {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen = name, "127.0.0.1:0"
		return startHistoryNode(t, c, hub.Options{})
	}
	a, b := start("a"), start("b")
	a.applyType("leak", "devices: '*'\ndrivers: [{time: at}]\nfields: {wet: {type: boolean, stale_after: 15m}}")
	b.await("GET", "/types", "", "leak")

	now := time.Now().Truncate(time.Second)
	ago := func(minutes int) int64 { return now.Add(-time.Duration(minutes) * time.Minute).UnixMilli() }
	for id, ages := range map[string][]int{"dead": {50}, "gone": {200}, "back": {50, 10}} {
		a.Device(id)
		hubtest.Eventually(t, "the values of "+id, func() bool {
			for _, age := range ages {
				a.Message(id, fmt.Sprintf(`{"at":%d,"wet":false}`, ago(age)))
			}
			return strings.Contains(a.Must("GET", "/devices/"+id+"/latest", ""), "staleAfter")
		})
	}

	const note = "the value of wet is stale for 2 of the devices"
	gap, since := fmt.Sprintf(`"unknown":[{"from":%d,"to":%d}]`, ago(35), ago(10)), fmt.Sprintf(`"unknown":[{"from":%d}]`, ago(35))
	for i, c := range []struct {
		panel string
		want  []string
	}{
		{panel: `"kind":"number","devices":"SELECT COUNT() AS n FROM devices WHERE latest.wet = true"`, want: []string{`"n":0,"$present":{"n":`, `"stale":2`, note}},
		{panel: `"kind":"table","devices":"SELECT deviceId FROM devices WHERE latest.wet = true"`, want: []string{`"rows":[]`, note}},
		{panel: `"kind":"bar","devices":"SELECT status, COUNT() AS n FROM devices WHERE latest.wet = true GROUP BY status"`, want: []string{`"rows":[]`, note}},
		{panel: `"kind":"alarms","devices":"SELECT deviceId FROM devices WHERE latest.wet = false"`, want: []string{`"$where":{"wet":`, note}},
		{
			panel: `"kind":"states","by":"measured","sql":"SELECT $time, deviceId, wet FROM devices"`,
			want:  []string{gap, since, fmt.Sprintf(`"unknown":[{"from":%d}]`, ago(60)), note},
		},
		{panel: `"kind":"states","by":"measured","sql":"SELECT $time, wet FROM devices WHERE deviceId = 'dead'"`, want: []string{since}},
		{
			panel: `"kind":"states","by":"measured","sql":"SELECT System.Timestamp() AS time, deviceId, LASTVALUE(wet) AS Wet FROM devices GROUP BY deviceId, TumblingWindow(minute, 1)"`,
			want:  []string{since, note},
		},
	} {
		path := fmt.Sprint("/dashboards/d", i)
		request := fmt.Sprintf(`{"from":%q}`, time.UnixMilli(ago(60)).UTC().Format(time.RFC3339))
		a.Must("PUT", path, `{"panels":[{`+c.panel+`}]}`)
		for _, n := range []historyNode{a, b} { // each device's partition is on another node for one of them
			n.await("GET", "/dashboards", "", fmt.Sprintf(`"d%d"`, i))
			n.await("POST", path+"/data", request, c.want...)
		}
	}
}

func TestASilentGatewayHasTheTimeAndTheNumberOfItsSensors(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Device("gw")
	n.Must("PUT", "/mqtt/sensors/z", `{"via":"gw","template":"z/{deviceId}","create":5}`)

	var edge struct{ DeviceScope string }
	if err := json.Unmarshal([]byte(n.Must("PUT", "/devices/edge", `{"capabilities":{"iotEdge":true}}`)), &edge); err != nil {
		t.Fatal(err)
	}
	n.Must("PUT", "/devices/child", fmt.Sprintf(`{"deviceScope":%q}`, edge.DeviceScope))

	n.Must("PUT", "/alarm-rules/dead", `{"silent":"1s"}`)
	publishAll(n.Connect(wiretest.Hello{ID: "gw"}), false, "z/a=1", "z/b=1")
	hubtest.Eventually(t, "the alarms of the gateways and their sensors", func() bool {
		values := map[string]string{}
		for _, a := range wiretest.AnswerOf[alarmapi.Page](n.Node, "GET", "/alarms", "").Alarms {
			values[a.Key] = string(a.Values)
		}
		return len(values) == 5 && strings.HasSuffix(values["gw"], `Z","sensors":2}`) && strings.HasSuffix(values["edge"], `null,"sensors":1}`)
	})

	hubtest.Eventually(t, "a dry run that hears the gateway", func() bool {
		for _, e := range wiretest.AnswerOf[tryout.Response](n.Node, "POST", "/alarms/try", `{"rule":{"silent":"1s"},"from":"1h"}`).Events {
			if e.Key == "gw" && !strings.Contains(string(e.Values), "null") {
				return true
			}
		}
		return false
	})
}
