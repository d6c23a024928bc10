package rest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

// Failure is one row of the table of errors (azure-iot-wire 12).
type Failure struct {
	Status int
	Number int           // as Azure numbers it; status×1000 where Azure has none
	Name   string        // code name, which Node's typed errors and the header carry
	Hide   bool          // the client is not told the error's text
	Text   string        // said instead, or before, the error's text
	Device bool          // the device's fault, not the node's: no line in the log
	Wait   time.Duration // after which to try again; zero: retryAfter
	Place  Place         // in the text of a query
	Logged bool          // the node's log has the error with the tracking ID
}

// Place is where a query or SQL is wrong, and what may stand there.
type Place struct {
	Line     int    `json:"line,omitempty"` // from 1, as Column
	Column   int    `json:"column,omitempty"`
	Expected string `json:"expected,omitempty"`
}

// PlaceOf finds the first mistake that an error tells of.
func PlaceOf(err error) Place {
	var script *syntax.Error
	if errors.As(err, &script) {
		return Place{script.Line, script.Column, script.Expected}
	}
	var q *query.Error
	if errors.As(err, &q) {
		return Place{q.Line, q.Column, q.Expected}
	}
	return Place{}
}

// MaxBulk is the most devices that a bulk request can contain.
const MaxBulk = 100

// Errors that the table maps to responses, besides those of package device.
var (
	ErrUnauthorized = errors.New("unauthorized")
	ErrForbidden    = errors.New("permission denied") // the caller lacks a right
	ErrConflict     = errors.New("conflict")          // admin API only
	ErrSQL          = errors.New("invalid query")     // admin API only: the text says where
	ErrQueryLimit   = errors.New("query too large")   // admin API only: the text gives advice
	ErrDamaged      = errors.New("damaged history")   // admin API only: the text names the file
	ErrNotYet       = errors.New("not supported")
	ErrContainer    = errors.New("invalid blob container")
	ErrJSONPatch    = errors.New("invalid JSON Patch for a digital twin")
	ErrPatchPath    = errors.New("invalid digital twin property path")
	ErrAPIVersion   = errors.New("api-version is missing or unknown")
	ErrRoute        = errors.New("no such resource")
	ErrMethod       = errors.New("method not allowed")
	ErrTooMany      = fmt.Errorf("a bulk request can contain at most %d devices", MaxBulk)
	ErrTwice        = errors.New("the request lists the same device twice")
	ErrHost         = errors.New("the Host header does not match any host name of this node")

	// Why the node has ended a SQL query. The text of the wrapping error gives advice.
	ErrQueryTimeout  = errors.New("query timed out")
	ErrQueryCanceled = errors.New("query canceled")

	ErrTooManyEnrollments = errors.New("too many enrollments")
	ErrEnrollmentTwice    = errors.New("the request lists the same ID twice")
)

// Classify finds the row of an error, and the place that it names.
func Classify(err error) Failure {
	f := rowOf(err)
	if !f.Hide {
		f.Place = PlaceOf(err)
	}
	return f
}

// rowOf is the table. The first row whose error is in the chain wins; what is
// not in the table is a server error, whose text stays in the log.
func rowOf(err error) Failure {
	var tooLong *http.MaxBytesError
	var full *Throttled
	var refusal *Refusal
	var overShare *share.Refusal
	var deniedByLog interface{ MissingRight() string }
	switch {
	case errors.As(err, &refusal):
		f := refusal.Failure
		f.Hide = true
		return f
	case errors.Is(err, ErrAPIVersion):
		return Failure{Status: 400, Number: 400001, Name: "InvalidProtocolVersion"}
	case errors.Is(err, ErrTwice):
		return Failure{Status: 400, Number: 400011, Name: "DeviceDefinedMultipleTimes"}
	case errors.Is(err, ErrJSONPatch):
		return Failure{Status: 400, Number: 400000, Name: "InvalidDigitalTwinJsonPatch"}
	case errors.Is(err, ErrPatchPath):
		return Failure{Status: 400, Number: 400000, Name: "InvalidDigitalTwinPatchPath"}
	case errors.Is(err, ErrTooMany):
		return Failure{Status: 413, Number: 413002, Name: "TooManyDevices"}
	case errors.Is(err, ErrHost), errors.Is(err, ErrForbidden):
		return Failure{Status: 403, Number: 403000, Name: "Forbidden"}
	case errors.Is(err, ErrRoute):
		return Failure{Status: 404, Number: 404000, Name: "NotFound"}
	case errors.Is(err, ErrMethod):
		return Failure{Status: 405, Number: 405000, Name: "MethodNotAllowed"}
	case errors.As(err, &tooLong):
		return Failure{Status: 413, Number: 413001, Name: "MessageTooLarge", Hide: true,
			Text: fmt.Sprintf("the request body exceeds the limit of %d bytes", tooLong.Limit)}
	case errors.Is(err, ErrQueryLimit):
		return Failure{Status: 400, Number: 400000, Name: "QueryTooLarge"}
	case errors.Is(err, ErrQueryTimeout): // not 503, after which clients would repeat the query
		return Failure{Status: 400, Number: 400000, Name: "QueryTimeout"}
	case errors.Is(err, ErrQueryCanceled):
		return Failure{Status: 400, Number: 400000, Name: "QueryCanceled"}
	case errors.Is(err, ErrDamaged):
		return Failure{Status: 500, Number: 500000, Name: "HistoryFileDamaged"}
	case errors.Is(err, ErrContainer):
		return Failure{Status: 400, Number: 400000, Name: "BlobContainerValidationError"}
	case errors.Is(err, device.ErrJobExists):
		return Failure{Status: 409, Number: 409000, Name: "JobAlreadyExists"}
	case errors.Is(err, device.ErrJobNotFound):
		return Failure{Status: 404, Number: 404002, Name: "JobNotFound"}
	case errors.Is(err, device.ErrJobEnded):
		return Failure{Status: 400, Number: 400003, Name: "InvalidOperation"}
	case errors.Is(err, device.ErrJobQuota):
		return Failure{Status: 403, Number: 403000, Name: "JobQuotaExceeded"}
	case errors.Is(err, campaign.ErrExists):
		return Failure{Status: 409, Number: 409000, Name: "CampaignAlreadyExists"}
	case errors.Is(err, campaign.ErrNotFound):
		return Failure{Status: 404, Number: 404000, Name: "CampaignNotFound"}
	case errors.Is(err, campaign.ErrState), errors.Is(err, campaign.ErrStale):
		return Failure{Status: 409, Number: 409000, Name: "Conflict"}
	case errors.Is(err, device.ErrConfigurationExists):
		return Failure{Status: 409, Number: 409000, Name: "ConfigurationAlreadyExists"}
	case errors.Is(err, device.ErrConfigurationNotFound):
		return Failure{Status: 404, Number: 404000, Name: "ConfigurationNotFound"}
	case errors.Is(err, device.ErrConfigurationQuota):
		return Failure{Status: 403, Number: 403000, Name: "ConfigurationCountLimitExceeded"}
	case errors.Is(err, device.ErrConfigurationContent):
		return Failure{Status: 400, Number: 400000, Name: "InvalidConfigurationContent"}
	case errors.Is(err, device.ErrTargetCondition):
		return Failure{Status: 400, Number: 400000, Name: "InvalidConfigurationTargetCondition"}
	case errors.Is(err, device.ErrMetricQuery):
		return Failure{Status: 400, Number: 400000, Name: "InvalidConfigurationCustomMetricsQuery"}
	case errors.Is(err, ErrTooManyEnrollments), errors.Is(err, enrollment.ErrTooManyGroups):
		return Failure{Status: 400, Number: 400205, Name: "TooManyEnrollments"}
	case errors.Is(err, ErrEnrollmentTwice):
		return Failure{Status: 400, Number: 400206, Name: "RegistrationIdDefinedMultipleTimes"}
	case errors.Is(err, enrollment.ErrNotFound):
		return Failure{Status: 404, Number: 404201, Name: "EnrollmentNotFound"}
	case errors.Is(err, enrollment.ErrNoRegistration):
		return Failure{Status: 404, Number: 404202, Name: "DeviceRegistrationNotFound"}
	case errors.Is(err, enrollment.ErrGroupNotFound):
		return Failure{Status: 404, Number: 404204, Name: "EnrollmentGroupNotFound"}
	case errors.Is(err, enrollment.ErrHubNotFound):
		return Failure{Status: 404, Number: 404205, Name: "LinkedHubNotFound"}
	case errors.Is(err, enrollment.ErrExists):
		return Failure{Status: 409, Number: 409201, Name: "EnrollmentConflict"}
	case errors.Is(err, enrollment.ErrGroupExists), errors.Is(err, enrollment.ErrCertificateInUse):
		return Failure{Status: 409, Number: 409202, Name: "EnrollmentGroupConflict"}
	case errors.Is(err, enrollment.ErrHubExists):
		return Failure{Status: 409, Number: 409000, Name: "Conflict"}
	case errors.Is(err, device.ErrScope):
		return Failure{Status: 400, Number: 400000, Name: "InvalidDeviceScope"}
	case errors.Is(err, device.ErrFormat):
		return Failure{Status: 400, Number: 400006, Name: "IotHubFormatError"}
	case errors.Is(err, device.ErrTooLarge):
		return Failure{Status: 413, Number: 413001, Name: "MessageTooLarge"}
	case errors.Is(err, device.ErrNull):
		return Failure{Status: 400, Number: 400005, Name: "ArgumentNull"}
	case errors.Is(err, device.ErrArgument), errors.Is(err, ErrSQL), errors.Is(err, pipeline.ErrDefinition):
		return Failure{Status: 400, Number: 400004, Name: "ArgumentInvalid"}
	case errors.Is(err, ErrUnauthorized):
		return Failure{Status: 401, Number: 401002, Name: "IotHubUnauthorizedAccess", Hide: true, Text: "Unauthorized"}
	case errors.Is(err, device.ErrNotFound):
		return Failure{Status: 404, Number: 404001, Name: "DeviceNotFound"}
	case errors.Is(err, device.ErrModuleNotFound):
		return Failure{Status: 404, Number: 404010, Name: "ModuleNotFound"}
	case errors.Is(err, device.ErrNotOnline):
		return Failure{Status: 404, Number: 404103, Name: "DeviceNotOnline"}
	case errors.Is(err, device.ErrConnection):
		return Failure{Status: 404, Number: 404104, Name: "DeviceConnectionClosedRemotely"}
	case errors.Is(err, device.ErrBadAnswer):
		return Failure{Status: 502, Number: 502000, Name: "InvalidResponseWhileProxying", Device: true}
	case errors.Is(err, device.ErrNoAnswer):
		return Failure{Status: 504, Number: 504101, Name: "GatewayTimeout", Device: true}
	case errors.Is(err, device.ErrNoObject):
		return Failure{Status: 404, Number: 404000, Name: "NotFound"}
	case errors.Is(err, device.ErrNoHistory):
		return Failure{Status: 410, Number: 410000, Name: "HistoryGone"}
	case errors.Is(err, device.ErrExists):
		return Failure{Status: 409, Number: 409001, Name: "DeviceAlreadyExists"}
	case errors.Is(err, device.ErrModuleExists):
		return Failure{Status: 409, Number: 409301, Name: "ModuleAlreadyExistsOnDevice"}
	case errors.Is(err, device.ErrTooManyModules):
		return Failure{Status: 413, Number: 413003, Name: "TooManyModulesOnDevice"}
	case errors.Is(err, ErrConflict):
		return Failure{Status: 409, Number: 409000, Name: "Conflict"}
	case errors.As(err, &deniedByLog):
		return Failure{Status: 403, Number: 403000, Name: "Forbidden"}
	case errors.Is(err, device.ErrQueueFull):
		return Failure{Status: 403, Number: 403004, Name: "DeviceMaximumQueueDepthExceeded"}
	case errors.Is(err, device.ErrLockLost):
		return Failure{Status: 412, Number: 412002, Name: "DeviceMessageLockLost"}
	case errors.Is(err, device.ErrPrecondition):
		return Failure{Status: 412, Number: 412001, Name: "PreconditionFailed"}
	case errors.As(err, &full):
		return Failure{Status: 429, Number: 429001, Name: "ThrottlingException", Wait: full.Wait}
	case errors.Is(err, device.ErrBusy), errors.As(err, &overShare):
		return Failure{Status: 429, Number: 429001, Name: "ThrottlingException"}
	case errors.Is(err, ErrNotYet), errors.Is(err, errors.ErrUnsupported):
		return Failure{Status: 501, Number: 501000, Name: "NotImplemented"}
	case errors.Is(err, device.ErrUnavailable), errors.Is(err, outage.ErrUnreachable), errors.Is(err, context.DeadlineExceeded):
		return Failure{Status: 503, Number: 503001, Name: "ServiceUnavailable"}
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return Failure{Status: 503, Number: 503001, Name: "ServiceUnavailable", Hide: true, Text: "the request timed out in the hub"}
	}
	return Failure{Status: 500, Number: 500001, Name: "ServerError", Hide: true, Text: internalError}
}

// maxErrorText bounds what an answer repeats of an error.
const maxErrorText = 1 << 10

// Message returns what the client is told about err.
func (f Failure) Message(err error) string {
	if f.Hide {
		return f.Text
	}
	if text := err.Error(); len(text) <= maxErrorText {
		return text
	}
	return err.Error()[:maxErrorText]
}

// retryAfter is what throttled and unavailable clients are asked to wait.
const retryAfter = 2 * time.Second

// WriteHeader sets the headers of an error response.
func (f Failure) WriteHeader(h http.Header) {
	h.Set("iothub-errorcode", f.Name)
	h.Set("Content-Type", JSONType)
	if f.Status == http.StatusTooManyRequests || f.Status == http.StatusServiceUnavailable {
		wait := f.Wait
		if wait == 0 {
			wait = retryAfter
		}
		h.Set("Retry-After", strconv.Itoa(int((wait+time.Second-1)/time.Second)))
	}
}

// Stamp is the time of an error body.
func Stamp(at time.Time) string { return at.UTC().Format("2006-01-02T15:04:05.0000000Z") }

// Shape1 is the body of registry, twin, job and query errors. Node takes the
// code between the first colon and the first semicolon.
func (f Failure) Shape1(message, tracking string, at time.Time) []byte {
	return Marshal(struct {
		Message          string
		ExceptionMessage string
	}{
		"ErrorCode:" + f.Name + ";" + message,
		"Tracking ID:" + tracking + "-G:0-TimeStamp:" + at.UTC().Format("01/02/2006 15:04:05"),
	})
}

// Shape2 is the body of direct methods' errors: JSON inside a string.
func (f Failure) Shape2(message, tracking string, at time.Time) []byte {
	inner := Marshal(struct {
		ErrorCode    int      `json:"errorCode"`
		TrackingID   string   `json:"trackingId"`
		Message      string   `json:"message"`
		Info         struct{} `json:"info"`
		TimestampUTC string   `json:"timestampUtc"`
	}{f.Number, tracking, message, struct{}{}, Stamp(at)})
	return Marshal(struct {
		Message          string
		ExceptionMessage string
	}{string(inner), ""})
}

// Shape3 is the body of device twin operations, digital twins and the provisioning service.
func (f Failure) Shape3(message, tracking string, at time.Time) []byte {
	return Marshal(struct {
		ErrorCode    int    `json:"errorCode"`
		TrackingID   string `json:"trackingId"`
		Message      string `json:"message"`
		TimestampUTC string `json:"timestampUtc"`
	}{f.Number, tracking, message, Stamp(at)})
}

// AdminFault is an error as the admin API tells it.
type AdminFault struct {
	Code     string `json:"code"`
	Message  string `json:"message"`
	Tracking string `json:"trackingId"`
	Logged   bool   `json:"logged,omitempty"`
	Place
}

// Fault returns the error in the form of the admin API.
func (f Failure) Fault(message, tracking string) AdminFault {
	return AdminFault{f.Name, message, tracking, f.Logged, f.Place}
}

// AdminShape is the body of the admin API's errors.
func (f Failure) AdminShape(message, tracking string) []byte {
	return Marshal(struct {
		Error AdminFault `json:"error"`
	}{f.Fault(message, tracking)})
}

// Marshal encodes without HTML escapes; all that is passed to it can be encoded.
func Marshal(v any) []byte {
	text, err := plainjson.Marshal(v)
	if err != nil {
		return []byte("null")
	}
	return text
}

// Throttled is device.ErrBusy with the time after which there is room.
type Throttled struct {
	Class throttle.Class
	Wait  time.Duration
}

func (t *Throttled) Error() string {
	return fmt.Sprintf("%v: the rate limit for %s was exceeded; try again in %v", device.ErrBusy, t.Class, t.Wait.Round(time.Millisecond))
}

func (t *Throttled) Unwrap() error { return device.ErrBusy }

// Refusal is an answer that says how to get in. The table of errors tells nobody why a
// credential was refused.
type Refusal struct{ Failure }

func (r *Refusal) Error() string { return r.Text }

func (r *Refusal) Unwrap() error {
	if r.Status == http.StatusUnauthorized {
		return ErrUnauthorized
	}
	return nil
}
