package settings

import "context"

// CatchUp returns when this node has applied all changes that were committed before the call.
func (s *Settings) CatchUp(ctx context.Context) error {
	stable, err := s.log.Stable(ctx, s.topic)
	if err != nil {
		return err
	}
	return s.await(ctx, stable[0])
}
