package released_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/persistence/files/sas"
)

// What the data of releases since f558cfa9 holds in its files.
const (
	releasedFile    = "camera/1.jpg" // of the device own
	releasedContent = "a picture"
	// releasedCheckpoint is where a processor of the Event Hubs SDKs keeps its position in
	// partition 0, as metadata of an empty blob.
	releasedCheckpoint = "/readers/localhost/gemello/$default/checkpoint/0"
)

// overHTTPS sends a request to the HTTPS listener, whatever host its URL names, and fails the
// test unless the answer is a success.
func overHTTPS(h *cmdtest.KilledHub, r *http.Request) (http.Header, []byte) {
	h.T.Helper()
	info, _ := h.At()
	ca, err := os.ReadFile(info.CA)
	if err != nil {
		h.T.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: info.Hostnames[0]}}
	defer transport.CloseIdleConnections()
	r.URL.Host = info.Listen["https"][0]
	resp, err := (&http.Client{Transport: transport, Timeout: cmdtest.Within}).Do(r)
	if err != nil {
		h.T.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode > 299 {
		h.T.Fatalf("%s %s: %d %s %v", r.Method, r.URL.Path, resp.StatusCode, body, err)
	}
	return resp.Header, body
}

func newRequest(h *cmdtest.KilledHub, method, address, body string, header ...string) *http.Request {
	h.T.Helper()
	r, err := http.NewRequestWithContext(h.T.Context(), method, address, strings.NewReader(body))
	if err != nil {
		h.T.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	return r
}

// storageAccount returns the parts of the connection string for storage SDKs.
func storageAccount(h *cmdtest.KilledHub) map[string]string {
	h.T.Helper()
	code, stdout, stderr := cmdtest.Shell{}.Run(h.T, "connection-string", "--files", "--data", h.Data)
	if code != cli.ExitDone {
		h.T.Fatal(stderr)
	}
	parts := map[string]string{}
	for part := range strings.SplitSeq(strings.TrimSpace(stdout), ";") {
		name, value, _ := strings.Cut(part, "=")
		parts[name] = value
	}
	return parts
}

// asAccount sends a request that is signed with the key of the storage account.
func asAccount(h *cmdtest.KilledHub, method, path string, header ...string) http.Header {
	h.T.Helper()
	account := storageAccount(h)
	key, err := sas.ParseKey(account["AccountName"], account["AccountKey"])
	if err != nil {
		h.T.Fatal(err)
	}
	r := newRequest(h, method, strings.TrimSuffix(account["BlobEndpoint"], "/")+path, "", header...)
	key.Sign(r, time.Now())
	got, _ := overHTTPS(h, r)
	return got
}

// writeReleasedFiles uploads a file as a device does, and stores a reader's checkpoint.
func writeReleasedFiles(t *testing.T, h *cmdtest.KilledHub, key credential.Key) {
	t.Helper()
	info, _ := h.At()
	token := credential.Sign(info.Hostnames[0]+"/devices/own", time.Now().Add(time.Hour), key, "")
	post := func(path, body string) []byte {
		_, answer := overHTTPS(h, newRequest(h, "POST", "https://"+info.Hostnames[0]+"/devices/own/files"+path+"?api-version=2021-04-12", body,
			"Authorization", token, "Content-Type", "application/json"))
		return answer
	}
	var grant struct{ CorrelationID, HostName, ContainerName, BlobName, SasToken string }
	if err := json.Unmarshal(post("", fmt.Sprintf(`{"blobName":%q}`, releasedFile)), &grant); err != nil {
		t.Fatal(err)
	}
	overHTTPS(h, newRequest(h, "PUT", "https://"+grant.HostName+"/"+grant.ContainerName+"/"+grant.BlobName+grant.SasToken, releasedContent,
		"x-ms-blob-type", "BlockBlob", "x-ms-blob-content-type", "image/jpeg"))
	post("/notifications/"+url.PathEscape(grant.CorrelationID), `{"isSuccess":true,"statusCode":201}`)

	asAccount(h, "PUT", "/readers?restype=container")
	asAccount(h, "PUT", releasedCheckpoint, "x-ms-blob-type", "BlockBlob", "x-ms-meta-offset", "3", "x-ms-meta-sequencenumber", "3")
}

func checkReleasedFiles(t *testing.T, h *cmdtest.KilledHub) {
	t.Helper()
	if _, content, stderr := (cmdtest.Shell{}).Run(t, "file", "get", "own/"+releasedFile, "-", "--data", h.Data); content != releasedContent {
		t.Errorf("the uploaded file holds %q: %s", content, stderr)
	}
	if got := asAccount(h, "HEAD", "/uploads/own/"+releasedFile).Get("Content-Type"); got != "image/jpeg" {
		t.Errorf("the uploaded file has the type %q", got)
	}
	got := asAccount(h, "HEAD", releasedCheckpoint)
	if got.Get("x-ms-meta-offset") != "3" || got.Get("x-ms-meta-sequencenumber") != "3" {
		t.Errorf("the reader's checkpoint has the properties %v", got)
	}
}
