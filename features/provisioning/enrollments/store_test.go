package enrollments

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/client"
)

// These tests need a node that misbehaves at an exact moment. The tests of the commands use real nodes.

func fakeNode(t *testing.T, handle http.HandlerFunc) Store {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v1/linked-hubs" {
			io.WriteString(w, `{"linkedHubs":[{"hostName":"here","own":true}]}`)
			return
		}
		handle(w, r)
	}))
	t.Cleanup(server.Close)
	c, err := client.New(client.Options{URL: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return Store{Individual, c}
}

func TestUpdateKeepsAConcurrentChange(t *testing.T) {
	versions := make(chan string, 2)
	versions <- `{"etag":"\"1\""}`
	versions <- `{"etag":"\"2\"","deviceId":"theirs","newer":9007199254740993}`
	s := fakeNode(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == "GET":
			io.WriteString(w, <-versions)
		case r.Header.Get("If-Match") != `"2"`:
			w.WriteHeader(http.StatusPreconditionFailed)
		default:
			_, _ = io.Copy(w, r.Body) // a failure shows in the result
		}
	})
	got, err := s.Update(t.Context(), "a", &Edit{Disabled: new(true)})
	for _, want := range []string{`"deviceId":"theirs"`, `"newer":9007199254740993`, `"provisioningStatus":"disabled"`} {
		if !strings.Contains(string(got), want) {
			t.Errorf("%s lacks %s (%v)", got, want, err)
		}
	}
}

func TestImportStopsAtTheBatchThatTheNodeCannotStore(t *testing.T) {
	sizes := make(chan int, 10)
	s := fakeNode(t, func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Enrollments []json.RawMessage }
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			t.Error(err)
		}
		if sizes <- len(request.Enrollments); len(sizes) < 3 {
			io.WriteString(w, `{"unchanged":1}`)
			return
		}
		io.WriteString(w, `{"errors":[{"index":1,"status":503,"code":"ServiceUnavailable"}]}`)
	})
	// The second spelling of d0 must not be in the same request as the first.
	text := `{"registrationId":"D0"}` + "\n"
	for i := range batchObjects + 2 {
		text += fmt.Sprintf(`{"registrationId":"d%d"}`+"\n", i)
	}
	var results []Result
	im := Import{Store: s, From: 1, Report: func(r *Result) error { results = append(results, *r); return nil }}
	if err := im.Run(t.Context(), strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), "ServiceUnavailable") {
		t.Fatalf("got %v", err)
	}
	if got := []int{<-sizes, <-sizes, <-sizes}; !slices.Equal(got, []int{1, batchObjects, 2}) {
		t.Errorf("the requests had %v objects", got)
	}
	if len(results) != 2 || results[1].Imported != batchObjects-1 || results[1].Next != batchObjects+2 {
		t.Errorf("results: %+v", results)
	}
}
