package topiccmd_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/history/amend"
)

// sensorHistories is a node whose devices have imported readings.
type sensorHistories struct {
	*cmdtest.Node
	t *testing.T
}

func startSensorHistories(t *testing.T) sensorHistories {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	return sensorHistories{cmdtest.StartNode(t, t.TempDir(), "--files.keep_free", "1MiB"), t}
}

// add gives a device a reading for each value, at as many minutes after a time yesterday.
func (h sensorHistories) add(id string, values ...int) {
	var file strings.Builder
	for _, v := range values {
		at := time.Now().UTC().Truncate(24 * time.Hour).Add(time.Duration(v)*time.Minute - 24*time.Hour)
		fmt.Fprintf(&file, `{"time":%q,"v":%d,"note":"a < b"}`+"\n", at.Format(time.RFC3339), v)
	}
	if code, _, stderr := h.Run(h.t, file.String(), "history", "import", "-", "--device", id); code != cli.ExitDone {
		h.t.Error(stderr)
	}
}

func (h sensorHistories) values(id string) string {
	h.t.Helper()
	csv := h.Must(h.t, "sql", "SELECT v FROM devices WHERE deviceId = '"+id+"' ORDER BY v", "--from", "3d", "--format", "csv")
	_, rows, _ := strings.Cut(csv, "\n")
	return strings.Join(strings.Fields(rows), " ")
}

func (h sensorHistories) want(id, values string) {
	h.t.Helper()
	if got := h.values(id); got != values {
		h.t.Errorf("%s has the values %q, want %q", id, got, values)
	}
}

// moveThrough runs a move through a proxy. serve gets the number of each request, and the handler that forwards it.
func (h sensorHistories) moveThrough(from, to string, serve func(n int32, w http.ResponseWriter, r *http.Request, forward http.Handler)) int {
	node, err := url.Parse(h.Info.Admin)
	if err != nil {
		h.t.Fatal(err)
	}
	forward := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(node) }}
	var requests atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(requests.Add(1), w, r, forward) }))
	defer proxy.Close()

	code, _, stderr := cmdtest.Shell{}.Run(h.t, "mqtt", "sensors", "move", from, to, "--admin", proxy.URL, "--token-file", h.Info.TokenFile)
	h.t.Log(stderr)
	return code
}

func TestAMoveThatLosesAnyResponseCanBeRepeated(t *testing.T) {
	h := startSensorHistories(t)
	for lost := int32(1); ; lost++ {
		from, to := fmt.Sprint("old", lost), fmt.Sprint("new", lost)
		h.Must(t, "device", "create", to)
		h.add(from, 1, 2, 2, 3)

		code := h.moveThrough(from, to, func(n int32, w http.ResponseWriter, r *http.Request, forward http.Handler) {
			if n < lost {
				forward.ServeHTTP(w, r)
				return
			}
			response := httptest.NewRecorder()
			if n == lost {
				forward.ServeHTTP(response, r)
			}
			w.Header().Set("Content-Length", "1000000")
			_, _ = w.Write(response.Body.Bytes()[:response.Body.Len()/2]) // the client sees the cut
		})
		if h.values(from) != "1 2 2 3" {
			h.want(to, "1 2 2 3")
		}

		h.Must(t, "mqtt", "sensors", "move", from, to)
		h.want(from, "")
		h.want(to, "1 2 2 3")
		if code == cli.ExitDone || lost > 20 {
			if code != cli.ExitDone || lost < 6 {
				t.Errorf("with %d whole responses, the exit code is %d", lost-1, code)
			}
			return
		}
	}
}

func TestAMoveVoidsNoReadingThatArrivesMeanwhile(t *testing.T) {
	h := startSensorHistories(t)
	h.Must(t, "device", "create", "new")
	h.add("old", 1, 5)

	var added atomic.Bool
	code := h.moveThrough("old", "new", func(_ int32, w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/history/import") && !added.Swap(true) {
			h.add("old", 3, 9)
		}
		forward.ServeHTTP(w, r)
	})
	if code != cli.ExitDone {
		t.Errorf("the exit code is %d", code)
	}
	h.want("old", "")
	h.want("new", "1 3 5 9")

	// A later message is no reason to begin again.
	h.add("old", 10)
	added.Store(false)
	h.moveThrough("old", "new", func(_ int32, w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/history/import") && !added.Swap(true) {
			h.add("old", 11)
		}
		forward.ServeHTTP(w, r)
	})
	h.want("old", "11")
	h.want("new", "1 3 5 9 10")
}

func TestAMoveKeepsTheOriginalsOfVoidedCopies(t *testing.T) {
	h := startSensorHistories(t)
	h.Must(t, "device", "create", "new")
	h.Must(t, "device", "create", "old")
	h.add("old", 1, 2)
	h.Must(t, "mqtt", "sensors", "move", "old", "new")
	h.Must(t, "history", "void", "new", "--from", "3d", "--to", "now")
	var list amend.List
	if err := json.Unmarshal([]byte(h.Must(t, "history", "corrections", "--device", "old", "--json")), &list); err != nil {
		t.Fatal(err)
	}
	h.Must(t, "history", "corrections", "undo", list.Corrections[0].ID)

	h.Expect(t, cli.ExitFailed, "", "mqtt sensors move old new", "none is lost", "gemello history corrections --device new")
	h.want("old", "1 2")
}

func TestReadingsMoveBackAndForth(t *testing.T) {
	h := startSensorHistories(t)
	h.Must(t, "device", "create", "a")
	h.Must(t, "device", "create", "b")
	h.add("a", 1, 2, 2)
	h.add("b", 3)

	from, to := "a", "b"
	for range 4 {
		h.Must(t, "mqtt", "sensors", "move", from, to)
		h.want(from, "")
		h.want(to, "1 2 2 3")
		from, to = to, from
	}
}

func TestMovingBackAfterAnInterruptedMoveDoublesNothing(t *testing.T) {
	h := startSensorHistories(t)
	h.Must(t, "device", "create", "old")
	h.Must(t, "device", "create", "wrong")
	h.add("old", 1, 2)

	h.moveThrough("old", "wrong", func(_ int32, w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if isCheck := r.URL.Query().Has("to"); isCheck {
			http.Error(w, "stopped", http.StatusBadRequest)
			return
		}
		forward.ServeHTTP(w, r)
	})
	h.want("old", "1 2")
	h.want("wrong", "1 2")

	h.Must(t, "mqtt", "sensors", "move", "wrong", "old")
	h.want("old", "1 2")
	h.want("wrong", "")
}

func TestAMoveKeepsTheEqualReadingsOfDifferentDevices(t *testing.T) {
	h := startSensorHistories(t)
	for _, id := range []string{"a", "b", "c", "all"} {
		h.Must(t, "device", "create", id)
		h.add(id, 1)
	}

	h.Must(t, "mqtt", "sensors", "move", "a", "all")
	h.Must(t, "mqtt", "sensors", "move", "b", "all")
	h.want("all", "1 1 1")

	// This reading takes the same way as an equal one before it.
	h.Must(t, "mqtt", "sensors", "move", "c", "a")
	h.Must(t, "mqtt", "sensors", "move", "a", "all")
	h.want("all", "1 1 1 1")
}

func TestAMoveThatAnotherOvertakesDoublesNothing(t *testing.T) {
	h := startSensorHistories(t)
	h.Must(t, "device", "create", "new")
	h.add("old", 1)

	var overtaken atomic.Bool
	h.moveThrough("old", "new", func(_ int32, w http.ResponseWriter, r *http.Request, forward http.Handler) {
		isPastExport := r.Method == http.MethodPost
		if !isPastExport || overtaken.Swap(true) {
			forward.ServeHTTP(w, r)
			return
		}

		response := httptest.NewRecorder()
		forward.ServeHTTP(response, r)
		h.Run(t, "", "mqtt", "sensors", "move", "old", "new")
		_, _ = w.Write(response.Body.Bytes()) // the values below show the outcome
	})
	h.want("old", "")
	h.want("new", "1")
}

func TestAMoveConvertsNoReadingTwice(t *testing.T) {
	h := startSensorHistories(t)
	const doubling = `{name: doubling, devices: "tags.model = 'x'", fields: {v: {type: number}}, drivers: [{select: {v: "v * 2"}}]}`
	file := filepath.Join(t.TempDir(), "type.yaml")
	if err := os.WriteFile(file, []byte(doubling), 0o600); err != nil {
		t.Fatal(err)
	}
	h.Must(t, "type", "apply", file)
	for _, id := range []string{"a", "b", "c"} {
		h.Must(t, "device", "create", id, "--tags", `{"model":"x"}`)
	}

	h.add("a", 1)
	at := func(hours time.Duration) string { return time.Now().UTC().Add(-hours * time.Hour).Format(time.RFC3339) }
	wrong := at(2)
	messages := fmt.Sprintf("time,v\n%s,10\n%s,20\n", at(1), wrong)
	if code, _, stderr := h.Run(t, messages, "history", "import", "-", "--device", "a", "--raw"); code != cli.ExitDone {
		t.Fatal(stderr)
	}
	h.Must(t, "history", "correct", "a", "--at", wrong, "v=7")
	want := h.values("a")

	h.Must(t, "mqtt", "sensors", "move", "a", "b")
	h.want("b", want)
	h.Must(t, "mqtt", "sensors", "move", "b", "c")
	h.want("c", want)
}

func TestAssignAdvisesAMoveThatCanBePasted(t *testing.T) {
	h := startSensorHistories(t)
	const old = "--force;$(x)"
	h.Must(t, "device", "create", "z2m")
	h.Must(t, "device", "create", "new")
	h.Must(t, "mqtt", "sensors", "apply", "zigbee", "--via", "z2m", "--template", "z/{deviceId}")
	h.add(old, 1)

	run := func(args ...string) string {
		t.Helper()
		code, stdout, stderr := cmdtest.Shell{}.Run(t, args...)
		if code != cli.ExitDone {
			t.Fatalf("%q: %s", args, stderr)
		}
		return stdout
	}
	run("device", "create", "--data", h.Data, "--", old)
	run("mqtt", "sensors", "assign", "--data", h.Data, "--", "zigbee", "lamp", old)
	_, advice, _ := strings.Cut(run("mqtt", "sensors", "assign", "--data", h.Data, "zigbee", "lamp", "new"), "run:\n")

	words, err := cmdtest.ShellWords(strings.TrimSpace(advice))
	if err != nil || len(words) == 0 {
		t.Fatalf("%q: %v", advice, err)
	}
	run(words[1:]...)
	h.want(old, "")
	h.want("new", "1")
}
