package historyapi

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/internal/users"
)

// pausedWriter calls a function before it accepts bytes.
type pausedWriter struct {
	*httptest.ResponseRecorder
	meanwhile func()
}

func (w pausedWriter) Write(p []byte) (int, error) {
	w.meanwhile()
	return w.ResponseRecorder.Write(p)
}

func TestAFinishedQueryFreesItsPlaceDuringTheDownload(t *testing.T) {
	b := newBench(t, fleet())
	secret := b.CreateUser("vic", users.Viewer)
	var running []int64
	var format string
	var download func(more int)
	download = func(more int) {
		r := httptest.NewRequestWithContext(t.Context(), "POST", "http://localhost/api/v1/sql", strings.NewReader(request(hottest, `,"format":"`+format+`"`)))
		r.Header.Set("Authorization", "Bearer "+secret)
		w := pausedWriter{httptest.NewRecorder(), sync.OnceFunc(func() {
			for _, p := range b.pools.Usage(0) {
				if p.Name == "sql-queries" {
					running = append(running, p.Used)
				}
			}
			if more > 0 {
				download(more - 1)
			}
		})}
		if b.admin.ServeHTTP(w, r); w.Code != http.StatusOK {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	}
	// The third download exceeds the user's share, so its query keeps the place.
	for _, format = range []string{"json", "parquet"} {
		running = nil
		if download(2); !slices.Equal(running, []int64{0, 0, 1}) {
			t.Errorf("during the downloads of %s, %v queries had places", format, running)
		}
	}
}

func TestCostlyQueriesAreRefusedBeforeTheyAreCompiled(t *testing.T) {
	b := newBench(t, fleet())
	apitest.Expect(t, b.sql("SELECT REGEXMATCH(s, '"+strings.Repeat(`\pZ`, 1200)+"') AS m FROM devices", ""), 400, "Unicode classes")
	apitest.Expect(t, b.sql(hottest, `,"payload":{"format":"protobuf","proto":"option (a)=`+strings.Repeat("{a", 200)+`"}`), 400, "nested")
}
