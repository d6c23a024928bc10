package access

import (
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

var (
	errSessionOver = unauthorized("the console session has expired, or the request has incomplete session credentials; sign in again, or run gemello console to get a new sign-in link")
	errLoginOver   = unauthorized("the login has expired or has been ended; run gemello login again")
	errRevoked     = unauthorized("the user has been deleted or has a new secret; ask an admin for a current secret")
	// The credential is still valid, so this is no 401, which would make the console sign the user out.
	errRightsChanged = fmt.Errorf("the user's role, topics or devices have changed; send the request again%.0w", device.ErrUnavailable)
)

// refuse counts a refusal by its reason, and returns it.
func (g *Gate) refuse(reason string, refusal error) error {
	g.Metrics.Denied.WithLabelValues(reason).Inc()
	return refusal
}

func unauthorized(text string) error {
	return &rest.Refusal{Failure: rest.Failure{Status: http.StatusUnauthorized, Name: "IotHubUnauthorizedAccess", Text: text}}
}

// tooMany asks the client to wait. what says which limit the client has reached.
func tooMany(what string, wait time.Duration) error {
	wait = (wait + time.Second - 1).Truncate(time.Second)
	return &rest.Refusal{Failure: rest.Failure{
		Status: http.StatusTooManyRequests, Name: "ThrottlingException", Wait: wait,
		Text: fmt.Sprintf("%s within a minute; try again in %ds", what, wait/time.Second),
	}}
}
