package sockowner

import "errors"

// ErrUnsupported means that no connection of this kind has a known owner, whoever its client is.
var ErrUnsupported = errors.New("this system cannot tell which user runs a client")
