package apitest

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/api/openapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/users"
)

// ServiceClient calls the handler of a service API.
type ServiceClient struct {
	T        *testing.T
	Handler  http.Handler
	Policies Policies
}

// Token signs for a policy and a resource below the host.
func (c ServiceClient) Token(policy, resource string, life time.Duration) string {
	return credential.Sign(Host+resource, Time.Add(life), c.Policies[policy].Keys.Primary, policy)
}

// Do sends a request as iothubowner; header holds pairs of name and value that
// come on top. A path without query gets the api-version.
func (c ServiceClient) Do(method, path, body string, header ...string) *httptest.ResponseRecorder {
	c.T.Helper()
	if !strings.Contains(path, "?") {
		path += "?api-version=2021-04-12"
	}
	r := httptest.NewRequest(method, "https://"+Host+path, strings.NewReader(body))
	r.Header.Set("Authorization", c.Token("iothubowner", "", time.Hour))
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	c.Handler.ServeHTTP(w, r)
	return w
}

// AdminAPI is what a client needs of api.Admin.
type AdminAPI interface {
	http.Handler
	Routes() []rest.Route
}

// AdminClient calls the handler of an admin API. It fails the test if a request or a response differs
// from the OpenAPI description.
type AdminClient struct {
	T   *testing.T
	API AdminAPI

	routes   []rest.Route
	document *apiDocument
}

// parsedDocument is shared, because parsing takes longer than most tests.
var parsedDocument = sync.OnceValues(func() (*apiDocument, error) {
	text, err := openapi.Document()
	if err != nil {
		return nil, err
	}
	document := new(apiDocument)
	return document, json.Unmarshal(text, document)
})

// NewAdminClient returns a client for an API that accepts [Token] and the host name localhost.
func NewAdminClient(t *testing.T, api AdminAPI) *AdminClient {
	t.Helper()
	document, err := parsedDocument()
	if err != nil {
		t.Fatal(err)
	}
	return &AdminClient{T: t, API: api, routes: api.Routes(), document: document}
}

// Call sends a request with the admin token. The headers are names and values in turn.
func (c *AdminClient) Call(method, path, body string, header ...string) *httptest.ResponseRecorder {
	c.T.Helper()
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Host = "localhost:7080"
	r.Header.Set("Authorization", "Bearer "+Token)
	for i := 0; i < len(header); i += 2 {
		if r.Header.Set(header[i], header[i+1]); header[i] == "Host" {
			r.Host = header[i+1]
		}
	}
	w := httptest.NewRecorder()
	c.API.ServeHTTP(w, r)
	c.checkAnswer(method, path, body, w)
	return w
}

// As makes a request below /api/v1 with a user's secret.
func (c *AdminClient) As(secret, method, path, body string, header ...string) *httptest.ResponseRecorder {
	c.T.Helper()
	return c.Call(method, "/api/v1/"+path, body, append([]string{"Authorization", "Bearer " + secret}, header...)...)
}

// CreateUser creates a user and returns the secret.
func (c *AdminClient) CreateUser(name string, role users.Role, topics ...string) string {
	c.T.Helper()
	return c.Create(users.User{Name: name, Role: role, Topics: topics})
}

// Create is like CreateUser, for a user who may be limited to devices.
func (c *AdminClient) Create(u users.User) string {
	c.T.Helper()
	w := c.Call("POST", "/api/v1/users", string(rest.Marshal(u)))
	var out struct{ Secret string }
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || w.Code != 201 {
		c.T.Fatalf("create %s: %d %s", u.Name, w.Code, w.Body)
	}
	return out.Secret
}
