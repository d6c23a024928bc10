package hub_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// A program with a hub inside: a device sends three readings, and a window of them comes
// out at the other end.
func ExampleServe() {
	dir, err := os.MkdirTemp("", "gemello-example-")
	must(err)
	defer os.RemoveAll(dir)
	c := config.Default()
	c.Data, c.Log.Listen = dir, config.Addresses{"127.0.0.1:0"}
	c.Listeners = config.ListenersConfig{HTTPS: "127.0.0.1:0", MQTTS: "127.0.0.1:0", Admin: "127.0.0.1:0"}
	p := pipeline.Default()
	p.Name, p.Late = "means", windows.Hour
	p.Query = "SELECT deviceId, AVG(celsius) AS mean INTO means FROM devices TIMESTAMP BY at GROUP BY deviceId, TumblingWindow(minute, 1)"
	c.Pipelines = []pipeline.Definition{p}

	ctx, stop := context.WithCancel(context.Background())
	ready, ended := make(chan *datadir.RunInfo, 1), make(chan error, 1)
	go func() {
		ended <- hub.Serve(ctx, hub.Options{Config: c, Ready: func(i *datadir.RunInfo) { ready <- i }})
	}()
	node := <-ready
	token, err := textfile.Secret(node.TokenFile)
	must(err)

	var d struct {
		Authentication struct{ SymmetricKey struct{ PrimaryKey string } }
	}
	call("PUT", node.Admin+"/api/v1/devices/boiler", "Bearer "+token, `{"deviceId":"boiler"}`, &d)
	key, err := credential.ParseKey(d.Authentication.SymmetricKey.PrimaryKey)
	must(err)
	sas := credential.Sign("localhost/devices/boiler", time.Now().Add(time.Hour), key, "")
	pool, err := textfile.LoadPool(node.CA)
	must(err)
	http.DefaultTransport.(*http.Transport).TLSClientConfig.RootCAs = pool
	minute := time.Now().UTC().Truncate(time.Minute).Add(-2 * time.Minute)
	for i, celsius := range []int{70, 71, 75, 90} { // the last one lies in the next window and closes this one
		url := fmt.Sprintf("https://localhost:%d/devices/boiler/messages/events?api-version=2021-04-12", node.Ports["https"])
		at := minute.Add(time.Duration(i+1) * 19 * time.Second)
		call("POST", url, sas, fmt.Sprintf(`{"celsius":%d,"at":%q}`, celsius, at.Format(time.RFC3339)), nil)
	}

	var row struct {
		Value struct{ Mean float64 }
	}
	call("GET", node.Admin+"/api/v1/topics/means/records?from=start&follow=true&limit=1", "Bearer "+token, "", &row)
	fmt.Println("mean:", row.Value.Mean)
	stop()
	must(<-ended)
	// Output: mean: 72
}

// call makes a request and reads the answer into a value, if there is one.
func call(method, url, authorization, body string, into any) {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	must(err)
	r.Header.Set("Authorization", authorization)
	answer, err := http.DefaultClient.Do(r)
	must(err)
	defer answer.Body.Close()
	if answer.StatusCode >= 300 {
		panic(answer.Status)
	}
	if into != nil {
		must(json.NewDecoder(answer.Body).Decode(into))
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
