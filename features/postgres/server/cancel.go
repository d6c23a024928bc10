package server

import (
	"context"
	"crypto/hmac"
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gemello/gemello/internal/nodecall"
)

// secretOf returns the secret with which a client cancels the queries of a session. Every node can check the
// secret, so a stranger cannot make a node send requests to the other nodes.
func (s *Server) secretOf(id uint32) []byte { return s.sign(fmt.Sprint("cancel ", id))[:4] }

// register gives a session an ID, and returns its key for cancel requests. IDs are random, so that the sessions
// of a cluster have different IDs, and so that an old key does not fit a new session.
func (s *Server) register(c *client) *pgproto3.BackendKeyData {
	s.mu.Lock()
	defer s.mu.Unlock()
	var id uint32
	for id == 0 || s.sessions[id] != nil {
		id = rand.Uint32N(math.MaxInt32)
	}
	s.sessions[id] = c
	return &pgproto3.BackendKeyData{ProcessID: id, SecretKey: s.secretOf(id)}
}

func (s *Server) unregister(id uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, id)
}

// cancelCall asks another node to cancel the query of a session. The answer is whether the node has the session.
var cancelCall = nodecall.Call[request, bool]{Prefix: `{"cancelPostgresSession":`}

type request struct {
	Session uint32 `json:"cancelPostgresSession"`
}

// cancel delivers a cancel request. It comes on a new connection, which a load balancer may give to any node.
func (s *Server) cancel(ctx context.Context, m *pgproto3.CancelRequest) {
	if hmac.Equal(m.SecretKey, s.secretOf(m.ProcessID)) && !s.cancelOwn(m.ProcessID) {
		_, _, _ = cancelCall.AskAll(ctx, s.o.Peers, request{Session: m.ProcessID}) // the client gets no response
	}
}

// cancelOwn cancels the query of a session, and reports whether this node has that session.
func (s *Server) cancelOwn(id uint32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.sessions[id]
	if c != nil {
		c.session.Cancel()
	}
	return c != nil
}

// Calls returns the handler for the cancel requests that other nodes pass on.
func (s *Server) Calls() nodecall.Router {
	return nodecall.Router{cancelCall.Handle(func(r request) (bool, error) { return s.cancelOwn(r.Session), nil })}
}
