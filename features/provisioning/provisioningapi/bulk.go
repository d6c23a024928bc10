package provisioningapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
)

const (
	maxBulkBody = 8 << 20
	// bulkWorkers is how many enrollments of a request are in flight. Each write waits for the log,
	// and writes that wait together share its batches.
	bulkWorkers = 128
)

// The modes of a bulk request. Clients spell them in different cases.
const (
	modeCreate         = "create"
	modeUpdate         = "update"
	modeUpdateIfMatch  = "updateIfMatchETag"
	modeDelete         = "delete"
	modeCreateOrUpdate = "createOrUpdate"
)

// bulkRules are what differs between the bulk requests of the two APIs.
type bulkRules struct {
	most  int
	modes []string
	// repeatable makes it no error to create an enrollment that exists with the same content, so that
	// an interrupted import can run again.
	repeatable bool
	admin      bool // only admins can send the request
}

var (
	serviceBulk = bulkRules{most: 10, modes: []string{modeCreate, modeUpdate, modeUpdateIfMatch, modeDelete}}
	adminBulk   = bulkRules{most: 1000, modes: []string{modeCreate, modeCreateOrUpdate, modeUpdate, modeUpdateIfMatch, modeDelete}, repeatable: true, admin: true}
)

// bulk is a request that applies one mode to several objects. The objects succeed or fail separately.
type bulk struct {
	collection
	rules   bulkRules
	mode    string
	objects []json.RawMessage
}

// outcome is what became of one object of a bulk request.
type outcome struct {
	id        string
	unchanged bool
	err       error
}

// bulkError is a failed object in the form of Azure.
type bulkError struct {
	RegistrationID *string `json:"registrationId,omitempty"`
	GroupID        *string `json:"enrollmentGroupId,omitempty"`
	ErrorCode      int     `json:"errorCode"`
	ErrorStatus    string  `json:"errorStatus"`
}

func (k collection) decodeBulk(c *rest.Call, rules bulkRules) (*bulk, error) {
	var body struct {
		Mode                          string
		Enrollments, EnrollmentGroups json.RawMessage
	}
	if err := c.Decode(maxBulkBody, &body); err != nil {
		return nil, err
	}
	mode := slices.IndexFunc(rules.modes, func(m string) bool { return strings.EqualFold(m, body.Mode) })
	if mode < 0 {
		return nil, fmt.Errorf("%w: the bulk request's mode must be one of %s, not %.40q", device.ErrArgument, strings.Join(rules.modes, ", "), body.Mode)
	}
	b := &bulk{collection: k, rules: rules, mode: rules.modes[mode]}
	list := body.Enrollments
	if k.group {
		list = body.EnrollmentGroups
	}
	// The objects are counted while they are read, because a small body can hold millions of them.
	items := json.NewDecoder(bytes.NewReader(list))
	if open, _ := items.Token(); open != json.Delim('[') {
		return nil, fmt.Errorf("%w: the request body must have the array %s", device.ErrNull, k.listMember())
	}
	for items.More() {
		if len(b.objects) == rules.most {
			return nil, fmt.Errorf("a bulk request can contain at most %d entries; split the request%.0w", rules.most, rest.ErrTooManyEnrollments)
		}
		var object json.RawMessage
		if err := items.Decode(&object); err != nil {
			return nil, fmt.Errorf("%w: %w", device.ErrFormat, err)
		}
		b.objects = append(b.objects, object)
	}
	return b, nil
}

// run returns an outcome for each object, in the order of the request.
func (b *bulk) run(ctx context.Context, a device.Audit) []outcome {
	outcomes := make([]outcome, len(b.objects))
	seen := map[string]bool{}
	var workers errgroup.Group
	workers.SetLimit(bulkWorkers)
	if b.group {
		workers.SetLimit(1) // all groups are in the settings, where concurrent changes would conflict
	}
	for i, object := range b.objects {
		var d document.Enrollment
		o := &outcomes[i]
		o.err = rest.DecodeJSON(object, &d)
		o.id = d.ID(b.group)
		if o.err == nil && o.id != "" && seen[enrollment.Key(o.id)] {
			o.err = fmt.Errorf("%w: %.130q", rest.ErrEnrollmentTwice, o.id)
		}
		if o.err != nil {
			continue
		}
		seen[enrollment.Key(o.id)] = true
		workers.Go(func() error {
			o.unchanged, o.err = b.apply(ctx, &d, a)
			return nil
		})
	}
	_ = workers.Wait() // the errors are in the outcomes
	return outcomes
}

func (b *bulk) apply(ctx context.Context, d *document.Enrollment, a device.Audit) (unchanged bool, err error) {
	ifMatch := ""
	switch b.mode {
	case modeDelete:
		if err := enrollment.ValidID(d.ID(b.group)); err != nil {
			return false, err
		}
		return false, b.remove(ctx, d.ID(b.group), "", a)
	case modeUpdate:
		ifMatch = "*"
	case modeUpdateIfMatch:
		ifMatch = cmp.Or(rest.BareETag(d.ETag), rest.NoETag) // without an etag, the put would create
	}
	_, err = b.put(ctx, d, ifMatch, b.rules.admin, a)
	if !b.rules.repeatable || !errors.Is(err, enrollment.ErrExists) && !errors.Is(err, enrollment.ErrGroupExists) {
		return false, err
	}
	if same, failed := b.isStored(ctx, d); same || failed != nil {
		return same, failed
	}
	if b.mode == modeCreateOrUpdate {
		_, err = b.put(ctx, d, "*", b.rules.admin, a)
	}
	return false, err
}

// failure describes an object that failed. The text of an internal error goes only to the log.
func (b *bulk) failure(c *rest.Call, o outcome) (bulkError, rest.Failure) {
	f := rest.Classify(o.err)
	if f.Status == http.StatusInternalServerError {
		b.log.Error("a bulk request failed for an enrollment; the client gets an error for that enrollment and can send it again", "operation", c.Operation, "request", c.RequestID, "err", o.err)
		f = f.LoggedAs(c.RequestID)
	}
	id := o.id[:min(len(o.id), 2*enrollment.MaxID)]
	e := bulkError{RegistrationID: &id, ErrorCode: f.Number, ErrorStatus: f.Message(o.err)}
	if b.group {
		e.RegistrationID, e.GroupID = nil, &id
	}
	return e, f
}
