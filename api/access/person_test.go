package access

import (
	"context"
	"errors"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

func TestARunningRequestEndsWithThePersonsSignIn(t *testing.T) {
	c := newCluster(t)
	surface := rest.NewSurface(nil, nil, func() time.Time { return c.time }, nil, 0, nil)
	rights := func(string) (users.User, bool) { return users.User{Role: users.Viewer}, true }
	g, err := New(Options{Surface: &surface, Token: "token", SignOn: &SignOn{Session: time.Hour, Rights: rights}})
	if err != nil {
		t.Fatal(err)
	}
	// The entry itself would last for 12 hours, as after a restart with a shorter oidc.session.
	const token = loginPrefix + "1"
	g.signIns.add(loginID(token), signIn{Login: true, User: PersonName("issuer", "1"), Credential: "rule@1893553445000"})
	r := httptest.NewRequest("GET", "/api/v1/live", nil)
	r.Header.Set("Authorization", "Bearer "+token)
	ctx, leave, err := g.Admit(t.Context(), surface.NewCall(httptest.NewRecorder(), r))
	if err != nil {
		t.Fatal(err)
	}
	defer leave()
	for _, step := range []struct {
		wait time.Duration
		want error
	}{{time.Hour - time.Second, nil}, {time.Second, errLoginOver}} {
		c.time = c.time.Add(step.wait)
		if g.review(); !errors.Is(context.Cause(ctx), step.want) {
			t.Errorf("at %v, the request's cause is %v, want %v", c.time, context.Cause(ctx), step.want)
		}
	}
}
