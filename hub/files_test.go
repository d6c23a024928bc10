package hub

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/files/sas"
)

// containerSAS returns the query of a signature with all permissions for the container "uploads".
func containerSAS(n *wiretest.Client) string {
	n.T.Helper()
	_, secret, _ := strings.Cut(n.Must("GET", "/connection-string?files=true", ""), "AccountKey=")
	secret, _, _ = strings.Cut(secret, ";")
	key, err := sas.ParseKey("gemello", secret)
	if err != nil {
		n.T.Fatal(err)
	}
	return key.Query(sas.Grant{Container: "uploads", Permissions: "rwdl", Expires: time.Now().Add(time.Hour)})
}

func TestTheStorageEndpointAvoidsLocalhost(t *testing.T) {
	both := []string{"localhost", "127.0.0.1"}
	for host, want := range map[string]string{"localhost": "127.0.0.1", "localhost:8443": "127.0.0.1:8443", "localhost.test": "localhost.test", "[::1]": "[::1]"} {
		if got := storageHost(host, both); got != want {
			t.Errorf("%s became %s, want %s", host, got, want)
		}
	}
	if got := storageHost("localhost", both[:1]); got != "localhost" {
		t.Errorf("the host is %s, which is not in the hub's certificate", got)
	}
}

func TestALeaseAndItsOwnerSurviveARestart(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	data := t.TempDir()
	start := func() *wiretest.Client {
		return &wiretest.Client{Node: startTestNode(t, Options{Config: wiretest.Config(data)})}
	}
	n := start()
	n.Owner = n.Policy("iothubowner")
	query := containerSAS(n)
	blob := "/uploads/group/0" + query
	n.Want(201, "PUT", blob, "{}", "x-ms-blob-type", "BlockBlob")
	id := n.Want(201, "PUT", blob+"&comp=lease", "", "x-ms-lease-action", "acquire", "x-ms-lease-duration", "-1").Header.Get("x-ms-lease-id")
	// The older Event Hubs processor for Java looks for exactly this spelling in the listing.
	r, err := http.NewRequestWithContext(t.Context(), "PUT", "https://"+n.Address("https")+blob+"&comp=metadata", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header = http.Header{"x-ms-meta-OWNINGHOST": {"host-1"}, "x-ms-lease-id": {id}}
	resp, err := n.HTTP.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	n.Stop()

	n = start()
	n.Owner = n.Policy("iothubowner")
	list := n.Want(200, "GET", "/uploads"+query+"&restype=container&comp=list&include=metadata", "").Body
	if !strings.Contains(list, "<OWNINGHOST>host-1</OWNINGHOST>") || !strings.Contains(list, "<LeaseState>leased</LeaseState>") {
		t.Errorf("the listing is %s", list)
	}
	if files := n.Must("GET", "/files", ""); !strings.Contains(files, `"leaseState":"leased"`) {
		t.Errorf("the admin API lists %s", files)
	}
	if status, answer := n.Admin("DELETE", "/files/group%2F0", ""); status != http.StatusConflict || !strings.Contains(answer, "--force") {
		t.Errorf("deleting a leased file returned %d %s", status, answer)
	}
	n.Must("DELETE", "/files/group%2F0?force=true", "")
	n.Want(404, "GET", blob, "")
}

func TestAClusterAcceptsUploadsOnlyIntoASharedDirectory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	log, keyFile, shared := sharedLog(t), filepath.Join(t.TempDir(), datadir.HubKeyFile), t.TempDir()
	if err := os.WriteFile(keyFile, []byte(strings.Repeat("k", config.HubKeyBytes)), 0o600); err != nil {
		t.Fatal(err)
	}
	start := func(dir string) *wiretest.Node {
		c := wiretest.Config(t.TempDir())
		c.Log.Kafka, c.Cluster.Listen, c.Secrets.KeyFile, c.Files.Dir = []string{log}, "127.0.0.1:0", keyFile, dir
		return startTestNode(t, Options{Config: c})
	}
	a := wiretest.NewClient(start(shared))
	query := containerSAS(a)
	beginUpload := func(n *wiretest.Client) *wiretest.Answer {
		return n.Ask("POST", "/devices/ready-1/files"+wiretest.ServiceVersion, `{"blobName":"1.jpg"}`, "Authorization", a.DeviceToken("ready-1"))
	}
	a.Want(201, "PUT", "/uploads/old"+query, "x", "x-ms-blob-type", "BlockBlob")

	b := &wiretest.Client{Node: start(""), Owner: a.Owner}
	hubtest.Eventually(t, "both nodes report the cause", func() bool {
		return a.Component("uploads").State == api.Degraded && strings.Contains(b.Component("uploads").Cause, "files.dir is not set")
	})
	if c := b.Component("uploads"); c.State != api.Available {
		t.Errorf("before any upload, the component is %+v", c)
	}
	for _, n := range []*wiretest.Client{a, b} {
		if got := beginUpload(n); got.Status != 400 || !strings.Contains(got.Body, "DefaultStorageEndpointNotConfigured") || !strings.Contains(got.Body, "set files.dir") {
			t.Errorf("the device got %d %s", got.Status, got.Body)
		}
		if got := n.Want(403, "PUT", "/uploads/checkpoint"+query, "", "x-ms-blob-type", "BlockBlob"); !strings.Contains(got.Body, "set files.dir") {
			t.Errorf("the storage client got %s", got.Body)
		}
		if c := n.Component("uploads"); c.State != api.Degraded || c.Critical || n.Metric("gemello_files_storage_shared") != 0 {
			t.Errorf("after a rejected upload, the component is %+v", c)
		}
	}
	a.Want(200, "GET", "/uploads/old"+query, "")
	export, err := json.Marshal(map[string]string{"type": "export", "outputBlobContainerUri": "https://" + wiretest.Host + "/uploads" + query})
	if err != nil {
		t.Fatal(err)
	}
	job, _ := a.Want(200, "POST", "/jobs/create"+wiretest.ServiceVersion, string(export)).Member(t, "jobId").(string)
	hubtest.Eventually(t, "the export fails with the cause", func() bool {
		return strings.Contains(a.Ask("GET", "/jobs/"+url.PathEscape(job)+wiretest.ServiceVersion, "").Body, "do not share their file storage")
	})

	b.Stop()
	c := &wiretest.Client{Node: start(shared), Owner: a.Owner}
	hubtest.Eventually(t, "the cause is gone", func() bool { return a.Component("uploads").Name == "" })
	if got := beginUpload(c); got.Status != 200 || a.Metric("gemello_files_storage_shared") != 1 {
		t.Errorf("with a shared directory, the device got %d %s", got.Status, got.Body)
	}
	c.Want(200, "GET", "/uploads/old"+query, "")
}
