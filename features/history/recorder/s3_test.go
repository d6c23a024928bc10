package recorder

import (
	"net/url"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/s3server"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
)

func TestAHistoryInABucket(t *testing.T) {
	t.Parallel()
	endpoint, _ := s3server.Start(t, 13200)
	bucket, err := destination.NewBucket(&url.URL{Scheme: "s3", Host: s3server.Bucket, Path: "/a/b"},
		destination.BucketOptions{Endpoint: endpoint, AccessKey: s3server.AccessKey, SecretKey: s3server.SecretKey, StageDir: t.TempDir()})
	must(t, err)
	defer bucket.Close()
	r := newRig(t, 2)
	r.files = bucket
	n := r.node()
	for range 6 {
		r.send(20)
		n.wantAll()
		n.mustWork()
		r.pass(day / 3)
	}
	must(t, n.Seal(t.Context()))

	r = r.restored(3)
	n = r.node()
	r.send(20)
	must(t, n.Compact(t.Context()))
	r.trim(deviceLog)
	n.wantAll()
	days, err := bucket.List(t.Context(), "devices/date=")
	must(t, err)
	if st := n.status(history.Devices); len(days) != 3 || st.Bytes != r.diskBytes() {
		t.Fatalf("the days are %v, and the status is %+v", days, st)
	}

	must(t, bucket.Remove(t.Context(), days[1].Name))
	s := n.open(history.Devices, everything)
	defer s.Close()
	_, err = bodies(t.Context(), s)
	wantError(t, err, "s3://history/a/b/"+days[1].Name+": the file is missing")

	r.sources = nil
	must(t, n.Delete(t.Context(), history.Devices))
	left, err := bucket.List(t.Context(), "")
	must(t, err)
	for _, f := range left {
		if !strings.Contains(f.Name, "_manifests") {
			t.Errorf("%s remains", f.Name)
		}
	}
}
