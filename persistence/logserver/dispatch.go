package logserver

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/invariants"
)

// handler serves the requests of one key.
type handler struct {
	key kmsg.Key
	// min and max are the versions that clients are told.
	min, max int16
	// serve answers a request. It runs on the goroutine that reads the
	// connection, so that requests of a connection take effect one after the
	// other; it may wait for the disk, but not for other clients. It returns
	//
	//   - a response, which is sent;
	//   - nil and nil: the request is parked; whoever holds it calls its reply
	//     exactly once, and the connection is read on meanwhile;
	//   - an error: the connection is closed, for there is no telling the
	//     client anything that it would understand.
	serve func(*request) (kmsg.Response, error)
	// check, when set, looks at a request's body before it is decoded.
	check func(body []byte, version int16) error
	// pipelined handlers are called while parked produces of the connection
	// are not answered; others are called when they are.
	pipelined bool
	// open handlers serve clients that have not authenticated, though the
	// server wants to know its users.
	open bool

	right  right
	served prometheus.Counter
}

// request is one decoded request of a connection.
type request struct {
	conn    *conn
	handler *handler
	header  header
	// body has its version set. Its strings are copies; its byte slices point
	// into the frame, which for Produce is used again after the reply and for
	// all others is the request's own.
	body kmsg.Request
	// ctx ends with the connection or the server.
	ctx context.Context

	// unsupported tells ApiVersions that the version was not served; body and
	// header then have version 0.
	unsupported bool

	slot *slot
}

// decode turns a frame into a request.
func (c *conn) decode(f frame) (*request, error) {
	h := f.handler
	r := &request{conn: c, handler: h, header: f.header, ctx: c.ctx, body: kmsg.RequestForKey(f.header.key)}
	if !h.open && !c.server.guard.admits(c) {
		c.server.refuseAnonymous(c)
		return nil, fmt.Errorf("the client sent a %s request before it authenticated; configure SASL in the Kafka client", h.key.Name())
	}
	if f.header.version < h.min || f.header.version > h.max {
		if h.key != kmsg.ApiVersions {
			return nil, fmt.Errorf("%s version %d is not supported; use version %d to %d", h.key.Name(), f.header.version, h.min, h.max)
		}
		// KIP-511: the client learns from a response of version 0 what to
		// speak, and asks again.
		r.header.version, r.unsupported = 0, true
		return r, nil
	}
	r.body.SetVersion(f.header.version)
	rest, err := r.header.parseRest(f.rest, r.body.IsFlexible())
	if err == nil && h.check != nil {
		err = h.check(rest, f.header.version)
	}
	if err == nil {
		err = r.body.ReadFrom(rest)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decode the Kafka request %s version %d: %w", h.key.Name(), f.header.version, err)
	}
	return r, nil
}

// serve calls the handler. One that panics is an error of ours, which must not
// end the process that the log is a part of: the connection is closed.
func (r *request) serve() (resp kmsg.Response, err error) {
	if !invariants.Enabled() {
		defer func() {
			if v := recover(); v != nil {
				s := r.conn.server
				s.metrics.panics.Inc()
				s.opts.Logger.Error("panic while handling a Kafka request; only this client is affected, but report this bug with the stack trace", "request", r.handler.key.Name(), "version", r.header.version,
					"panic", v, "stack", string(debug.Stack()))
				err = errPanicked
			}
		}()
	}
	return r.handler.serve(r)
}

var errPanicked = errors.New("the request handler panicked; report this bug")

// response returns an empty response of the request's version.
func (r *request) response() kmsg.Response {
	resp := r.body.ResponseKind()
	resp.SetVersion(r.header.version)
	return resp
}

// reply answers a parked request; nil sends nothing. It does not block.
func (r *request) reply(resp kmsg.Response) { r.slot.finish(resp) }

// table holds the handlers by key.
type table map[int16]*handler

// handlers assembles the table from what the families of requests define.
func (s *server) handlers() table {
	t, declared := make(table), rights()
	for _, h := range slices.Concat(
		s.dataHandlers(), s.adminHandlers(), s.txnHandlers(), s.groupHandlers(), s.accessHandlers(),
	) {
		if t[h.key.Int16()] != nil {
			panic(fmt.Sprintf("logserver: two handlers are registered for %s requests", h.key.Name()))
		}
		if h.right = declared[h.key]; h.right == (right{}) {
			panic(fmt.Sprintf("logserver: no right is declared for %s requests", h.key.Name()))
		}
		h.served = s.metrics.requests.WithLabelValues(h.key.Name())
		t[h.key.Int16()] = &h
	}
	return t
}
