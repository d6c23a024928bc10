package enrollments

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/enrollment"
)

// Limits of one bulk request.
const (
	batchObjects = 1000
	batchBytes   = 4 << 20
)

// Import sends a file of enrollments to a node. Each enrollment succeeds or is rejected by itself.
type Import struct {
	Store
	Update bool // overwrite enrollments that exist
	From   int  // the first line to import, from 1
	// Hubs replaces the hubs that each enrollment names. Nil keeps them.
	Hubs *[]string
	// Certificates complete the enrollments that have only the thumbprint of one of them.
	Certificates []*x509.Certificate
	// Report receives the result of each batch, in the order of the file.
	Report func(*Result) error

	hubs     linked
	batch    batch
	warnings warnings
}

// Result is the outcome of a batch.
type Result struct {
	Imported, Unchanged int
	Refused             []Refused
	Next                int // the line at which an interrupted import continues
}

// Refused is an enrollment that was not imported.
type Refused struct {
	Line           int    `json:"line"`
	RegistrationID string `json:"registrationId,omitempty"`
	GroupID        string `json:"enrollmentGroupId,omitempty"`
	Status         int    `json:"status"`
	Number         int    `json:"number"`
	Code           string `json:"code"`
	Message        string `json:"message"`
}

// batch collects the next bulk request.
type batch struct {
	body    bytes.Buffer // the objects, separated by commas
	items   []item
	ids     map[string]bool
	refused []Refused // without asking the node
}

// Run imports the enrollments in the input.
func (im *Import) Run(ctx context.Context, in io.Reader) (err error) {
	if err := im.checkHubs(ctx, im.Hubs); err != nil {
		return err
	}
	if im.hubs, err = im.linked(ctx); err != nil {
		return err
	}
	b := &im.batch
	b.ids = map[string]bool{}
	next := im.From
	for e, err := range entries(in) {
		if err != nil {
			// The last line may have held more objects than those that were read.
			return cmp.Or(im.send(ctx, max(next-1, im.From)), err)
		}
		if e.line < im.From {
			continue
		}
		it, text, fault := im.prepare(e)
		// The node works on the objects of a request in parallel, so a later line with the same ID
		// has to wait for the next request.
		key := enrollment.Key(it.id)
		if len(b.items)+len(b.refused) == batchObjects || b.body.Len()+len(text) > batchBytes || fault == nil && b.ids[key] {
			if err := im.send(ctx, e.line); err != nil {
				return err
			}
		}
		next = e.line + 1
		if fault != nil {
			f := rest.Classify(fault)
			b.refused = append(b.refused, im.refused(it, Refused{Status: f.Status, Number: f.Number, Code: f.Name, Message: f.Message(fault)}))
			continue
		}
		if len(b.items) > 0 {
			b.body.WriteByte(',')
		}
		b.body.Write(text)
		b.items, b.ids[key] = append(b.items, it), true
	}
	return im.send(ctx, next)
}

func (im *Import) refused(it item, r Refused) Refused {
	if r.Line = it.line; im.Group {
		r.GroupID = it.id
	} else {
		r.RegistrationID = it.id
	}
	return r
}

// bulkResponse is the admin API's response to a bulk request.
type bulkResponse struct {
	Unchanged int
	Errors    []struct {
		Index, Status, ErrorCode int
		Code, ErrorStatus        string
	}
}

// send imports the batch, reports its result and empties it.
func (im *Import) send(ctx context.Context, next int) error {
	b := &im.batch
	response, err := im.post(ctx)
	if err != nil {
		return err
	}
	r := Result{Imported: len(b.items) - len(response.Errors) - response.Unchanged, Unchanged: response.Unchanged, Refused: b.refused, Next: next}
	for _, e := range response.Errors {
		if e.Index < 0 || e.Index >= len(b.items) {
			return fmt.Errorf("the node reported an error for entry %d of the import request, but the request has only %d entries (check that this command and the node have the same version)", e.Index, len(b.items))
		}
		it := &b.items[e.Index]
		if e.Status >= http.StatusInternalServerError || e.Status == http.StatusTooManyRequests {
			// The fault is the node's, so the user should repeat these lines, not correct them.
			return fmt.Errorf("line %d: %s (%s)", it.line, e.ErrorStatus, e.Code)
		}
		if it.failed = true; it.lacksCA && e.Status == http.StatusBadRequest && len(im.Certificates) == 0 {
			e.ErrorStatus += "; pass the file of the group's CA with --certificate"
		}
		r.Refused = append(r.Refused, im.refused(*it, Refused{Status: e.Status, Number: e.ErrorCode, Code: e.Code, Message: e.ErrorStatus}))
	}
	slices.SortStableFunc(r.Refused, func(a, b Refused) int { return a.Line - b.Line })
	for _, it := range b.items {
		if !it.failed {
			im.warnings.note(it)
		}
	}
	b.body.Reset()
	clear(b.ids)
	b.items, b.refused = b.items[:0], nil
	return im.Report(&r)
}

func (im *Import) post(ctx context.Context) (r bulkResponse, err error) {
	if len(im.batch.items) == 0 {
		return r, nil
	}
	mode := "create"
	if im.Update {
		mode = "createOrUpdate"
	}
	body := fmt.Appendf(nil, `{"mode":%q,%q:[%s]}`, mode, im.List, im.batch.body.Bytes())
	resp, err := im.Client.Request(ctx, "POST", im.Path, nil, nil, body)
	if err != nil {
		return r, err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(&r); err != nil {
		return r, fmt.Errorf("cannot decode the node's response: %w", err)
	}
	return r, nil
}
