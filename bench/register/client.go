package register

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/printable"
)

// The protocols over which a device can register.
const (
	MQTT  = "mqtt"
	AMQP  = "amqp"
	HTTPS = "https"
)

const (
	apiVersion     = "2019-03-31"
	requestTimeout = 30 * time.Second
	// defaultWait is the pause after a failure, or after a response without retry-after.
	defaultWait = time.Second
)

// ErrUnauthorized is returned when the service does not know the device, its key or the ID scope.
var ErrUnauthorized = errors.New("the provisioning service rejected the credentials")

// Failure is a final answer other than an assignment: the status failed, or a rejected request.
type Failure struct {
	Code    int // six digits, of which the first three are an HTTP status
	Message string
}

func (f *Failure) Error() string {
	return fmt.Sprintf("%s (error code %d)", printable.Text(f.Message), f.Code)
}

// Client registers devices. Its methods may be called concurrently.
type Client struct {
	Scope    string
	Protocol string // MQTT, AMQP or HTTPS; empty means MQTT
	// Address returns the host and port to dial. It is called for each new connection.
	Address func() (string, error)
	TLS     *tls.Config
	// RetryFor is how long a device keeps trying while its connections fail or the service answers
	// with a server error. With zero, the first such failure is returned.
	RetryFor time.Duration
	// Now is the clock of tokens and of RetryFor; nil means time.Now.
	Now func() time.Time
	// Sleep waits between requests, and reports whether ctx is still alive; nil uses a timer.
	Sleep func(ctx context.Context, d time.Duration) bool
}

// Device is what a device has from the factory.
type Device struct {
	ID string
	// Key is the device's own key. For a device in a group it is groupKey.Derive(ID).
	Key credential.Key
	// Payload is passed to a custom allocation webhook; nil sends none.
	Payload json.RawMessage
	// CSR asks for a certificate, in DER; nil asks for none.
	CSR []byte
}

// Result is an assignment.
type Result struct {
	Hub       string          `json:"assignedHub"`
	DeviceID  string          `json:"deviceId"`
	Substatus string          `json:"substatus"`
	Payload   json.RawMessage `json:"payload"`
	Chain     [][]byte        `json:"issuedCertificateChain"` // in DER, the device's certificate first

	// The counts are also set when Register returns an error.
	Throttled int `json:"-"` // responses with status 429
	Retries   int `json:"-"` // failed connections and server errors
}

// connection carries the requests of one device.
type connection interface {
	// ask sends body as a register request, or polls the operation if it is not empty.
	ask(ctx context.Context, operation string, body []byte) (response, error)
	close()
}

type response struct {
	status int
	wait   time.Duration // 0: the response has no retry-after
	body   []byte
}

// Register registers a device and returns its hub. The error is ErrUnauthorized, a *Failure, ctx's
// error, or the last failure after RetryFor. After a lost connection the device continues to poll
// its operation at the next address.
func (c *Client) Register(ctx context.Context, d Device) (Result, error) {
	body, err := json.Marshal(struct {
		ID      string          `json:"registrationId"`
		Payload json.RawMessage `json:"payload,omitempty"`
		CSR     []byte          `json:"csr,omitempty"`
	}{d.ID, d.Payload, d.CSR})
	if err != nil {
		return Result{}, fmt.Errorf("invalid payload: %w", err)
	}
	r := &registration{Client: *c, device: d, body: body}
	if r.Now == nil {
		r.Now = time.Now
	}
	if r.Sleep == nil {
		r.Sleep = pause.For
	}
	defer r.disconnect()
	err = r.run(ctx)
	return r.result, err
}

// registration is one call of Register.
type registration struct {
	Client
	device    Device
	body      []byte
	conn      connection // nil: not connected
	operation string     // empty until the service has accepted the request
	result    Result
}

func (r *registration) run(ctx context.Context) error {
	var failingSince time.Time
	for {
		res, err := r.ask(ctx)
		if err == nil {
			var assigned bool
			if assigned, err = r.read(res); assigned {
				return nil
			}
		}
		var final *Failure
		switch {
		case err == nil:
			failingSince = time.Time{}
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, ErrUnauthorized), errors.As(err, &final):
			return err
		default:
			r.disconnect()
			if failingSince.IsZero() {
				failingSince = r.Now()
			}
			if r.Now().Sub(failingSince) >= r.RetryFor {
				return err
			}
			r.result.Retries++
		}
		if !r.Sleep(ctx, cmp.Or(res.wait, defaultWait/2+rand.N(defaultWait))) {
			return ctx.Err()
		}
	}
}

// ask sends the next request, on a new connection if there is none.
func (r *registration) ask(ctx context.Context) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if r.conn == nil {
		if err := r.connect(ctx); err != nil {
			return response{}, err
		}
	}
	return r.conn.ask(ctx, r.operation, r.body)
}

func (r *registration) connect(ctx context.Context) error {
	var signIn func(context.Context, *tls.Conn, string, string) (connection, error)
	switch r.Protocol {
	case MQTT, "":
		signIn = signInMQTT
	case AMQP:
		signIn = signInAMQP
	case HTTPS:
		signIn = signInHTTPS
	default:
		return fmt.Errorf("unknown protocol %q; use mqtt, amqp or https", r.Protocol)
	}
	addr, err := r.Address()
	if err != nil {
		return err
	}
	nc, err := (&tls.Dialer{Config: r.TLS}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return fmt.Errorf("cannot connect to the provisioning service at %s: %w", addr, err)
	}
	resource := r.Scope + "/registrations/" + r.device.ID
	token := credential.Sign(resource, r.Now().Add(24*time.Hour), r.device.Key, "registration")
	conn, err := signIn(ctx, nc.(*tls.Conn), resource, token)
	if err != nil {
		nc.Close()
		return err
	}
	r.conn = conn
	return nil
}

func (r *registration) disconnect() {
	if r.conn != nil {
		r.conn.close()
		r.conn = nil
	}
}

// read takes in a response and reports whether the device is assigned. Without an error or an
// assignment, the device has to ask again.
func (r *registration) read(res response) (assigned bool, err error) {
	var body struct {
		OperationID, Status, Message string
		ErrorCode                    int
		RegistrationState            struct {
			*Result
			ErrorCode    int
			ErrorMessage string
		}
	}
	state := &body.RegistrationState
	state.Result = &r.result
	if err := json.Unmarshal(res.body, &body); err != nil {
		return false, fmt.Errorf("the provisioning service answered with status %d and invalid JSON: %w", res.status, err)
	}
	switch {
	case res.status == http.StatusTooManyRequests:
		r.result.Throttled++
	case res.status == http.StatusUnauthorized:
		return false, ErrUnauthorized
	case res.status >= 500:
		return false, fmt.Errorf("the provisioning service answered with status %d: %s", res.status, printable.Text(body.Message))
	case res.status >= 300:
		return false, &Failure{body.ErrorCode, body.Message}
	case body.Status == "assigned":
		return true, nil
	case body.Status == "assigning":
		r.operation = body.OperationID
	default:
		return false, &Failure{state.ErrorCode, cmp.Or(state.ErrorMessage, "the registration has the status "+body.Status)}
	}
	return false, nil
}

// seconds reads a retry-after value. It returns 0 if the value is missing or invalid.
func seconds(value any) time.Duration {
	n, _ := strconv.ParseUint(fmt.Sprint(value), 10, 16)
	return time.Duration(n) * time.Second
}
