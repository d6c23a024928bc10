package monitoring

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/persistence/disk"
)

// patience limits each wait. It is generous, because the machine may be busy with other tests.
const patience = 3 * time.Minute

// await polls check until it returns nil, and fails the test with its last error otherwise.
func await(t *testing.T, check func() error) {
	t.Helper()
	tick := time.NewTicker(250 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(patience); ; <-tick.C {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("after %v: %v", patience, err)
		}
	}
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// prometheus is a running Prometheus server.
type prometheus struct {
	url    string
	client *http.Client
}

// startPrometheus scrapes the targets of each job every 2 seconds, and evaluates the alert rules as
// they are shipped, except that they have no "for" clause. An alert therefore fires here whenever
// it would be pending in production. The unit tests of the rules cover the durations.
func startPrometheus(t *testing.T, jobs map[string][]string) *prometheus {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "alerts.yml"), regexp.MustCompile(`(?m)^ +for: .*\n`).ReplaceAllString(read(t, rulesFile), ""))
	config := "global: {scrape_interval: 2s, evaluation_interval: 1s}\nrule_files: [alerts.yml]\nscrape_configs:\n"
	for job, targets := range jobs {
		list, _ := json.Marshal(targets)
		config += fmt.Sprintf("  - {job_name: %s, static_configs: [{targets: %s}]}\n", job, list)
	}
	write(t, filepath.Join(dir, "prometheus.yml"), config)
	output := filepath.Join(dir, "output")
	server, err := child.Start(child.Options{Log: output}, "prometheus", "--web.listen-address=127.0.0.1:0",
		"--config.file="+filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path="+filepath.Join(dir, "data"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Kill)
	p := &prometheus{client: &http.Client{Timeout: patience}}
	t.Cleanup(p.client.CloseIdleConnections)
	await(t, func() error {
		m := regexp.MustCompile(`msg="Listening on".* address=(\S+)\s`).FindStringSubmatch(read(t, output))
		if m == nil {
			return fmt.Errorf("prometheus does not listen:\n%s", read(t, output))
		}
		p.url = "http://" + m[1]
		_, err := p.query("up")
		return err
	})
	return p
}

// sample is one element of the result of a query.
type sample struct {
	Metric map[string]string
	Value  [2]any // the time, and the value as text
}

func (s sample) number() float64 {
	v, _ := strconv.ParseFloat(fmt.Sprint(s.Value[1]), 64)
	return v
}

func (p *prometheus) query(expr string) ([]sample, error) {
	resp, err := p.client.PostForm(p.url+"/api/v1/query", url.Values{"query": {expr}})
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	var answer struct {
		Error string
		Data  struct{ Result []sample }
	}
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil || resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: status %d %s", expr, resp.StatusCode, answer.Error)
	}
	return answer.Data.Result, nil
}

// awaitValue waits until a query returns the given number of samples, which all have one value.
func (p *prometheus) awaitValue(t *testing.T, expr string, samples int, want float64) {
	t.Helper()
	await(t, func() error {
		got, err := p.query(expr)
		if err == nil && (len(got) != samples || slices.ContainsFunc(got, func(s sample) bool { return s.number() != want })) {
			err = fmt.Errorf("%s is %v, want %d samples of %v", expr, got, samples, want)
		}
		return err
	})
}

// awaitAlerts waits until each of the named alerts fires for a job.
func (p *prometheus) awaitAlerts(t *testing.T, job string, names ...string) {
	t.Helper()
	for _, name := range names {
		p.awaitValue(t, fmt.Sprintf(`group(ALERTS{job=%q, alertname=%q, alertstate="firing"})`, job, name), 1, 1)
	}
}

// trulyLate selects the alerts about a pipeline's input that the pipeline's own counters confirm. A
// machine that stalls delays a reading of each simulated device, and that alert lasts ten minutes.
const trulyLate = `last_over_time(ALERTS{alertname="GemelloPipelineInputAffected"}[10m]) and on (job, pipeline)
	sum by (job, pipeline) (max_over_time(gemello_pipe_records_total{result=~"adjusted|dropped"}[10m])) >= 100`

// awaitSilence waits until a job has been scraped for a while, and has had no alert in that time.
// A busy machine can raise a true alert for a moment, but a false alert does not go away. The
// machine's disk is not under the test's control, so GemelloDiskLow does not count if it is true.
func (p *prometheus) awaitSilence(t *testing.T, job string) {
	t.Helper()
	const quiet = "8s" // a node checks its retention every 5 seconds
	await(t, func() error {
		if before, err := p.query(fmt.Sprintf(`gemello_build_info{job=%q} offset %s`, job, quiet)); len(before) == 0 {
			return fmt.Errorf("%s has not been scraped for %s: %w", job, quiet, err)
		}
		alerts, err := p.query(fmt.Sprintf(`last_over_time(ALERTS{job=%q}[%s]) unless (%s)`, job, quiet, trulyLate))
		alerts = slices.DeleteFunc(alerts, func(s sample) bool { return s.Metric["alertname"] == "GemelloDiskLow" && diskIsLow() })
		if len(alerts) > 0 {
			return fmt.Errorf("%s has alerts: %v", job, alerts)
		}
		return err
	})
}

func diskIsLow() bool {
	free, _ := disk.Free(nil, os.TempDir())
	return free < 6<<30
}
