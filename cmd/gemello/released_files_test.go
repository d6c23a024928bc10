package main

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
func (h *killedHub) overHTTPS(r *http.Request) (http.Header, []byte) {
	h.t.Helper()
	info, _ := h.at()
	ca, err := os.ReadFile(info.CA)
	if err != nil {
		h.t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: info.Hostnames[0]}}
	defer transport.CloseIdleConnections()
	r.URL.Host = info.Listen["https"][0]
	resp, err := (&http.Client{Transport: transport, Timeout: testWithin}).Do(r)
	if err != nil {
		h.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode > 299 {
		h.t.Fatalf("%s %s: %d %s %v", r.Method, r.URL.Path, resp.StatusCode, body, err)
	}
	return resp.Header, body
}

func (h *killedHub) newRequest(method, address, body string, header ...string) *http.Request {
	h.t.Helper()
	r, err := http.NewRequestWithContext(h.t.Context(), method, address, strings.NewReader(body))
	if err != nil {
		h.t.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	return r
}

// storageAccount returns the parts of the connection string for storage SDKs.
func (h *killedHub) storageAccount() map[string]string {
	h.t.Helper()
	code, stdout, stderr := shell{}.run(h.t, "connection-string", "--files", "--data", h.data)
	if code != exitDone {
		h.t.Fatal(stderr)
	}
	parts := map[string]string{}
	for part := range strings.SplitSeq(strings.TrimSpace(stdout), ";") {
		name, value, _ := strings.Cut(part, "=")
		parts[name] = value
	}
	return parts
}

// asAccount sends a request that is signed with the key of the storage account.
func (h *killedHub) asAccount(method, path string, header ...string) http.Header {
	h.t.Helper()
	account := h.storageAccount()
	key, err := sas.ParseKey(account["AccountName"], account["AccountKey"])
	if err != nil {
		h.t.Fatal(err)
	}
	r := h.newRequest(method, strings.TrimSuffix(account["BlobEndpoint"], "/")+path, "", header...)
	key.Sign(r, time.Now())
	got, _ := h.overHTTPS(r)
	return got
}

// writeReleasedFiles uploads a file as a device does, and stores a reader's checkpoint.
func writeReleasedFiles(t *testing.T, h *killedHub, key credential.Key) {
	t.Helper()
	info, _ := h.at()
	token := credential.Sign(info.Hostnames[0]+"/devices/own", time.Now().Add(time.Hour), key, "")
	post := func(path, body string) []byte {
		_, answer := h.overHTTPS(h.newRequest("POST", "https://"+info.Hostnames[0]+"/devices/own/files"+path+"?api-version=2021-04-12", body,
			"Authorization", token, "Content-Type", "application/json"))
		return answer
	}
	var grant struct{ CorrelationID, HostName, ContainerName, BlobName, SasToken string }
	if err := json.Unmarshal(post("", fmt.Sprintf(`{"blobName":%q}`, releasedFile)), &grant); err != nil {
		t.Fatal(err)
	}
	h.overHTTPS(h.newRequest("PUT", "https://"+grant.HostName+"/"+grant.ContainerName+"/"+grant.BlobName+grant.SasToken, releasedContent,
		"x-ms-blob-type", "BlockBlob", "x-ms-blob-content-type", "image/jpeg"))
	post("/notifications/"+url.PathEscape(grant.CorrelationID), `{"isSuccess":true,"statusCode":201}`)

	h.asAccount("PUT", "/readers?restype=container")
	h.asAccount("PUT", releasedCheckpoint, "x-ms-blob-type", "BlockBlob", "x-ms-meta-offset", "3", "x-ms-meta-sequencenumber", "3")
}

func checkReleasedFiles(t *testing.T, h *killedHub) {
	t.Helper()
	if _, content, stderr := (shell{}).run(t, "file", "get", "own/"+releasedFile, "-", "--data", h.data); content != releasedContent {
		t.Errorf("the uploaded file holds %q: %s", content, stderr)
	}
	if got := h.asAccount("HEAD", "/uploads/own/"+releasedFile).Get("Content-Type"); got != "image/jpeg" {
		t.Errorf("the uploaded file has the type %q", got)
	}
	got := h.asAccount("HEAD", releasedCheckpoint)
	if got.Get("x-ms-meta-offset") != "3" || got.Get("x-ms-meta-sequencenumber") != "3" {
		t.Errorf("the reader's checkpoint has the properties %v", got)
	}
}
