package pipelineapi_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// fakeActorStates has one key in each pipeline. A pipeline reads the topic of its own name.
type fakeActorStates struct{}

func (fakeActorStates) Access(name string) (pipelineapi.ActorAccess, error) {
	return pipelineapi.ActorAccess{Pipeline: name, Topics: []string{name}}, nil
}

func (fakeActorStates) DeviceAccess() ([]pipelineapi.ActorAccess, error) {
	return []pipelineapi.ActorAccess{{Pipeline: "starting"}, {Pipeline: "open"}, {Pipeline: "closed", Topics: []string{"gemello.webhook.pager"}}}, nil
}

func (fakeActorStates) List(_ context.Context, q pipelineapi.ActorQuery) (pipelineapi.ActorPage, error) {
	if q.Pipeline == "starting" {
		return pipelineapi.ActorPage{}, device.ErrUnavailable
	}
	return pipelineapi.ActorPage{Keys: []pipelineapi.ActorKey{{Actor: "a", Key: []byte(`"d1"`), State: []byte(`{}`), Timers: map[string]time.Time{"t": {}}}}}, nil
}

func (fakeActorStates) Reset(context.Context, pipelineapi.ActorQuery, device.Audit) (pipelineapi.ActorReset, error) {
	return pipelineapi.ActorReset{Forgotten: 1}, nil
}

func (fakeActorStates) Set(context.Context, string, []pipelineapi.ActorKey, device.Audit) error {
	return nil
}

func TestActorStateNeedsTheRightToReadThePipelinesTopics(t *testing.T) {
	b := newAdminBench(t, func(o *api.AdminOptions) { o.ActorStates = fakeActorStates{} })
	secret := b.CreateUser("oli", users.Operator)
	apitest.WantRefusal(t, b.As(secret, "PATCH", "pipelines/open/state", `{"keys":[{"key":1,"status":{}}]}`), 400, "needs the members")
	// Decoding these entries would give another error.
	tooMany := `{"keys":[` + strings.Repeat("1,", pipelineapi.MaxSetActorKeys) + "1]}"
	apitest.WantRefusal(t, b.As(secret, "PATCH", "pipelines/open/state", tooMany), 400, "give 1 to 1000 keys")
	for method, body := range map[string]string{"GET": "", "DELETE": "", "PATCH": `{"keys":[{"key":1,"state":{}}]}`} {
		apitest.WantRefusal(t, b.As(secret, method, "pipelines/gemello.webhook.pager/state", body), 403, "cannot read topic")
		if w := b.As(secret, method, "pipelines/open/state", body); w.Code != 200 {
			t.Errorf("%s: %d %s", method, w.Code, w.Body)
		}
	}
	b.As(secret, "PUT", "devices/d1", "{}")
	got := b.As(secret, "GET", "devices/d1/actors", "").Body.String()
	if !strings.Contains(got, `"unavailable":true},{"pipeline":"open","keys":[{`) || strings.Contains(got, "closed") {
		t.Errorf("the actors of a device: %s", got)
	}
}
