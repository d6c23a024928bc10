package device

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"time"
)

// jobMessage is the member cloudToDeviceMessage.
type jobMessage struct {
	CommandInput
	// TTL counts from the moment at which a device gets its copy. With a fixed expiry, the last
	// devices of a slow job would have less time than the first.
	TTL Number `json:"ttlInSeconds"`
}

// Command returns the request that queues the message of a message job for a device or module at
// the time now. The message ID defaults to the job ID. The error wraps ErrArgument or ErrTooLarge.
func (j *Job) Command(ref Ref, now time.Time) (NewCommand, error) {
	var in jobMessage
	dec := json.NewDecoder(bytes.NewReader(j.Message))
	dec.DisallowUnknownFields() // a misspelled body would send an empty message to every device
	if err := dec.Decode(&in); err != nil {
		return NewCommand{}, fmt.Errorf("%w: cannot parse the job's cloudToDeviceMessage: %.200s", ErrArgument, err.Error())
	}
	switch {
	case in.TTL < 0 || time.Duration(in.TTL) > MaxCommandTTL/time.Second:
		return NewCommand{}, fmt.Errorf("%w: ttlInSeconds is %d; it must be from 1 to %d", ErrArgument, in.TTL, MaxCommandTTL/time.Second)
	case in.TTL > 0 && in.Expiry != nil:
		return NewCommand{}, fmt.Errorf("%w: the fields expiry and ttlInSeconds cannot be used together", ErrArgument)
	case in.TTL > 0:
		in.Expiry = new(now.Add(time.Duration(in.TTL) * time.Second))
	}
	in.MessageID = cmp.Or(in.MessageID, j.ID)
	if err := checkJobTopics(jobTopic(in.Topic, Ref{})); err != nil {
		return NewCommand{}, err
	}
	in.Topic = jobTopic(in.Topic, ref)
	return in.To(ref)
}
