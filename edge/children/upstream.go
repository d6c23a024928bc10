package children

import (
	"context"

	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgewire"
)

// upstream is a relay's session on the hub.
type upstream struct {
	*uplink.Session
	methods, commands bool // what the session has subscribed to
}

// open opens a session for the relay's identity.
func (r *relay) open(conn *uplink.Conn) (*upstream, error) {
	var o uplink.SessionOptions
	if r.client != nil {
		o.ModelID = r.client.model
		o.Desired = func(version int64, body []byte) {
			if version == edgewire.RenewalVersion {
				r.request(func(next *round) { next.renewed = true })
				return
			}
			r.request(func(next *round) { next.patches = appendPatches(next.patches, patch{version, body}) })
		}
	}
	s, err := conn.Open(r.ctx, r.ref, o)
	if err != nil {
		return nil, err
	}
	return &upstream{Session: s}, nil
}

// subscribe makes the session's subscriptions those of the client.
func (s *upstream) subscribe(ctx context.Context, client *link) error {
	if on := client.wants[ingest.FeatureMethods].Load(); on != s.methods {
		var handle func(*uplink.Method)
		if on {
			handle = client.callMethod
		}
		if err := s.ServeMethods(ctx, handle); err != nil {
			return err
		}
		s.methods = on
	}
	// An AMQP client that has used its credit is not ready, but it will still settle its command.
	if on := client.wants[ingest.FeatureCommands].Load() || s.commands && client.commands.unsettled(); on != s.commands {
		var handle func(*uplink.Command)
		if on {
			handle = client.takeCommand
		}
		if err := s.ReceiveCommands(ctx, handle); err != nil {
			return err
		}
		if s.commands = on; !on {
			client.commands.release()
		}
	}
	return nil
}
