package api

import (
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/device"
)

// troubledTimeout bounds a call while the node has told why it can't do its work:
// what works nevertheless is quick, and the rest is to be told soon.
const troubledTimeout = 3 * time.Second

// whyNot is what keeps the node from its work at present, nil when nothing is known.
func (s *surface) whyNot() error {
	if s.trouble == nil {
		return nil
	}
	return s.trouble()
}

// explain puts what is wrong with the node in the place of an error that only says
// that something is.
func (s *surface) explain(err error) error {
	switch f := classify(err); {
	case f.device:
	case f.status == http.StatusInternalServerError, f.status == http.StatusServiceUnavailable:
		if why := s.whyNot(); why != nil {
			return fmt.Errorf("%w: %w", device.ErrUnavailable, why)
		}
	}
	return err
}
