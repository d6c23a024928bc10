package device

import "errors"

// Errors that callers branch on. The numbers are those of azure-iot-wire 12.
var (
	ErrFormat               = errors.New("malformed JSON")                                                      // 400006
	ErrArgument             = errors.New("invalid argument")                                                    // 400004
	ErrNull           error = &missing{}                                                                        // 400005; it is an ErrArgument
	ErrTooLarge             = errors.New("too large")                                                           // 413001
	ErrNotFound             = errors.New("device not found")                                                    // 404001
	ErrExists               = errors.New("device already exists")                                               // 409001
	ErrPrecondition         = errors.New("etag does not match")                                                 // 412001
	ErrQueueFull            = errors.New("the cloud-to-device message queue is full")                           // 403004
	ErrLockLost             = errors.New("the lock on the cloud-to-device message has expired or is not valid") // 412002
	ErrModuleNotFound       = errors.New("module not found")                                                    // 404010
	ErrModuleExists         = errors.New("module already exists")                                               // 409301
	ErrTooManyModules       = errors.New("too many modules")                                                    // 413003
	ErrScope                = errors.New("unknown device scope")                                                // 400, InvalidDeviceScope
	ErrBusy                 = errors.New("too many requests")                                                   // 429001; slow down and try again
	ErrUnavailable          = errors.New("temporarily unavailable (try again later)")                           // 503001; try again
	ErrNoObject             = errors.New("not found")                                                           // 404, admin only: pipeline, topic, policy, index
	ErrNoHistory            = errors.New("the requested history is no longer available")                        // 410, admin only
	ErrCorrupt              = errors.New("corrupt record")                                                      // stored bytes that this code can't read
)

// missing is the error for an argument that is not there.
type missing struct{}

func (*missing) Error() string { return "missing argument" }
func (*missing) Unwrap() error { return ErrArgument }

// ErrDeviceLimit refuses a connection because a node has no memory for another device. It wraps ErrBusy,
// so every protocol tells the device to try again.
var ErrDeviceLimit error = deviceLimitError{}

type deviceLimitError struct{}

func (deviceLimitError) Error() string { return "not enough memory for another device" }
func (deviceLimitError) Unwrap() error { return ErrBusy }
