package rest

import (
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"strings"
)

// batch implements Blob Batch for Delete Blob sub-requests.
//
// The whole body is parsed and checked first, so an invalid batch deletes nothing. Each sub-request
// then goes through ServeHTTP like a request of its own, and so has its own signature, lease ID,
// conditions and result. A sub-request inherits only the client's address from the batch, never
// its credentials. As in Azure, a batch is not atomic.
func (x *exchange) batch() error {
	size, err := x.length()
	if err != nil {
		return err
	}
	if size > maxBatchBody {
		return &failure{413, "RequestBodyTooLarge", fmt.Sprintf("the batch has %d bytes, but must not exceed 4 MiB; split it into smaller batches", size)}
	}
	body, err := io.ReadAll(io.LimitReader(clientBody{x.r.Body}, size))
	if err != nil {
		return err
	}
	requests, err := readBatch(x.r.Header.Get("Content-Type"), body)
	if err != nil {
		return err
	}
	if err := x.checkBatch(requests); err != nil {
		return err
	}

	parts, boundary := multipart.NewWriter(x.w), "batchresponse_"+newGUID()
	if err := parts.SetBoundary(boundary); err != nil {
		return err
	}
	x.w.Header().Set("Content-Type", "multipart/mixed; boundary="+boundary)
	x.answer(http.StatusAccepted)
	for _, sub := range requests {
		if x.r.Context().Err() != nil || x.serveSubRequest(sub.Request).writePart(parts, sub.contentID) != nil {
			return nil //nolint:nilerr // The client has disconnected, so nobody can receive an error.
		}
	}
	parts.Close()
	return nil
}

// checkBatch returns an error unless every sub-request deletes a blob within the batch's scope.
func (x *exchange) checkBatch(requests []subRequest) error {
	tierChanges := 0
	for i, r := range requests {
		t, comp := targetOf(r.URL, x.key.Account), strings.ToLower(r.URL.Query().Get("comp"))
		switch {
		case len(t.blobs) == 0:
			return invalidBatch("sub-request %d does not name a blob", i+1)
		case x.target.container != "" && t.container != x.target.container:
			return invalidBatch("sub-request %d is for the container %.80q, but the batch was sent to the container %.80q", i+1, t.container, x.target.container)
		case r.Method == http.MethodPut && comp == "tier":
			tierChanges++
		case r.Method != http.MethodDelete || comp != "":
			return invalidBatch("sub-request %d is not a Delete Blob request", i+1)
		}
	}
	switch tierChanges {
	case 0:
		return nil
	case len(requests):
		return &failure{http.StatusNotImplemented, "NotImplemented", "the hub's blob storage has no access tiers and does not support Set Blob Tier; a batch can contain only Delete Blob requests"}
	}
	return &failure{400, "AllBatchSubRequestsShouldBeSameApi", "the batch mixes Delete Blob and Set Blob Tier requests; send only Delete Blob requests"}
}

// serveSubRequest runs a sub-request and returns its response.
func (x *exchange) serveSubRequest(r *http.Request) *subResponse {
	r = r.WithContext(x.r.Context())
	r.RemoteAddr = x.r.RemoteAddr
	response := &subResponse{header: http.Header{}}
	x.ServeHTTP(response, r)
	// Sub-requests have no version of their own.
	response.header.Set("x-ms-version", x.w.Header().Get("x-ms-version"))
	return response
}
