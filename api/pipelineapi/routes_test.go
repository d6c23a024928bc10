package pipelineapi_test

import (
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
)

// adminBench is an admin API with users, devices and fake pipelines.
type adminBench struct {
	*apitest.AdminClient
	pipelines *apitest.FakePipelines
}

func newAdminBench(t *testing.T, change ...func(*api.AdminOptions)) *adminBench {
	t.Helper()
	pipelines := &apitest.FakePipelines{}
	o := api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{},
		Hub: apitest.NewMemoryHub(), Policies: apitest.Policies{}, Sealer: apitest.Sealer(t), Pipelines: pipelines,
		Now: func() time.Time { return apitest.Time },
	}
	for _, c := range change {
		c(&o)
	}
	admin, err := api.NewAdmin(o)
	if err != nil {
		t.Fatal(err)
	}
	return &adminBench{apitest.NewAdminClient(t, admin), pipelines}
}

func TestAGatewayServesTheRoutesWhoseDependenciesItHas(t *testing.T) {
	b := newAdminBench(t, func(o *api.AdminOptions) { o.IsGateway, o.Hub, o.ActorStates = true, nil, fakeActorStates{} })
	for path, status := range map[string]int{"pipelines": 200, "pipelines/p/state": 200, "pipelines/p/references": 501, "devices/d/actors": 501} {
		apitest.Expect(t, b.As(apitest.Token, "GET", path, ""), status)
	}
}
