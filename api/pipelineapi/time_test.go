package pipelineapi_test

import (
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/pipelineapi"
)

func TestTimeOfAPipeline(t *testing.T) {
	b := newAdminBench(t)
	b.pipelines.Stored = []pipelineapi.Pipeline{{PipelineSpec: pipelineapi.PipelineSpec{Name: "temp", Query: "q"}, State: "running"}}
	if w := b.Call("GET", "/api/v1/pipelines/temp", ""); w.Body.String() != `{"name":"temp","query":"q","state":"running"}` {
		t.Errorf("the pipeline: %s", w.Body)
	}
	keys, rows := int64(2), int64(0)
	b.pipelines.Clocks = pipelineapi.PipelineTime{
		Now:      apitest.Time,
		TimeStep: pipelineapi.TimeStep{Size: "60s", Hop: "5s", Windows: []pipelineapi.TimeWindow{{End: apitest.Time, Start: apitest.Time.Add(-time.Minute), Closed: true, Records: 3, Keys: &keys, Rows: &rows}}},
		Policies: pipelineapi.TimePolicies{Late: "5s"}, Partitions: []pipelineapi.PartitionTime{{Partition: 3, Watermark: apitest.Time, In: 3}},
		Sample: []pipelineapi.SampledRecord{{Event: apitest.Time, Arrival: apitest.Time, Key: "d1", Partition: 3, Offset: 7, Ruling: "adjusted", Reason: "late"}},
	}
	want := `{"now":"2026-01-02T03:04:05Z","size":"60s","hop":"5s",` +
		`"windows":[{"end":"2026-01-02T03:04:05Z","start":"2026-01-02T03:03:05Z","closed":true,"records":3,"keys":2,"rows":0}],"policies":{"late":"5s"},` +
		`"partitions":[{"partition":3,"watermark":"2026-01-02T03:04:05Z","lag":0,"in":3,"out":0,"adjusted":0,"dropped":0}],` +
		`"sample":[{"event":"2026-01-02T03:04:05Z","arrival":"2026-01-02T03:04:05Z","key":"d1","partition":3,"offset":7,"ruling":"adjusted","reason":"late"}]}`
	if w := b.Call("GET", "/api/v1/pipelines/temp/time", ""); w.Body.String() != want {
		t.Errorf("%s\nwant %s", w.Body, want)
	}
	apitest.WantAdminError(t, b.Call("GET", "/api/v1/pipelines/other", ""), 404, "NotFound")
	apitest.WantAdminError(t, b.Call("GET", "/api/v1/pipelines/other/time", ""), 404, "NotFound")
}
