package device

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Limits of jobs (azure-iot-wire 8, 11).
const (
	MaxJobBody         = 256 << 10 // bytes of a job's document
	MaxJobExecution    = 30 * 24 * time.Hour
	DefaultJobTime     = time.Hour
	MaxActiveJobs      = 100 // that have not ended, a hub
	JobHistory         = 30 * 24 * time.Hour
	MaxJobError        = 1 << 10 // bytes of a device's error text
	maxResponseTimeout = int(MaxResponseTimeout / time.Second)
	maxConnectTimeout  = int(MaxConnectTimeout / time.Second)
)

// Errors of jobs.
var (
	ErrJobExists   = errors.New("job already exists")        // 409, JobAlreadyExists
	ErrJobNotFound = errors.New("job not found")             // 404002
	ErrJobEnded    = errors.New("the job has already ended") // 400003
	ErrJobQuota    = errors.New("too many jobs")             // 403, JobQuotaExceeded
)

// JobType is what a job does to each of its devices.
type JobType string

// The types of jobs, as the wire spells them.
const (
	JobTwin   JobType = "scheduleUpdateTwin"
	JobMethod JobType = "scheduleDeviceMethod"
	// JobMessage exists only in the admin API, because Azure's clients reject a type that they do not know.
	JobMessage JobType = "scheduleCloudToDeviceMessage"
)

// JobStatus is where a job, or a device in it, stands. Clients refuse other
// spellings.
type JobStatus string

// The statuses. A device of a job is scheduled until its step begins.
const (
	JobQueued    JobStatus = "queued"
	JobScheduled JobStatus = "scheduled"
	JobRunning   JobStatus = "running"
	JobCompleted JobStatus = "completed"
	JobFailed    JobStatus = "failed"
	JobCancelled JobStatus = "cancelled"
)

// Ended reports whether nothing follows the status.
func (s JobStatus) Ended() bool { return s == JobCompleted || s == JobFailed || s == JobCancelled }

// Job is scheduled work on the devices that a condition picks. It is stored as
// JSON (docs/internals/formats/device-state.md).
type Job struct {
	ID        string          `json:"jobId"`
	Type      JobType         `json:"type"`
	Method    json.RawMessage `json:"cloudToDeviceMethod,omitempty"`
	Twin      json.RawMessage `json:"updateTwin,omitempty"`
	Message   json.RawMessage `json:"cloudToDeviceMessage,omitempty"`
	Condition string          `json:"queryCondition"`
	Start     time.Time       `json:"startTime"`                 // when it may begin
	Seconds   int             `json:"maxExecutionTimeInSeconds"` // from Start until its devices are given up
	// Rate bounds how many devices are begun in a second, and Halt ends the job
	// when more than so many percent of the devices done have failed; 0 is no
	// bound.
	Rate int `json:"maxDevicesPerSecond,omitempty"`
	Halt int `json:"haltAboveFailedPercent,omitempty"`
	// Group is the condition of the creator's device group, or "". See [Job.LimitTo] and [Job.Where].
	Group string `json:"group,omitempty"`
	// WritableTags is the list of writable tags that a limited creator had.
	WritableTags []string `json:"writableTags,omitempty"`

	Status  JobStatus `json:"status"`
	Created time.Time `json:"createdTime"`
	Ended   time.Time `json:"endTime,omitzero"`
	Reason  string    `json:"failureReason,omitempty"`
	// Settled says that all partitions know of the end.
	Settled bool `json:"settled,omitempty"`
}

// jobMethod is the member cloudToDeviceMethod.
type jobMethod struct {
	Name     string          `json:"methodName"`
	Payload  json.RawMessage `json:"payload"`
	Response Number          `json:"responseTimeoutInSeconds"`
	Connect  Number          `json:"connectTimeoutInSeconds"`

	Topic         string `json:"mqttTopic"`
	ResponseTopic string `json:"mqttResponseTopic"`
}

// ParseJob reads the document that creates a job. The error wraps ErrFormat,
// ErrArgument or ErrTooLarge. The condition is not looked at.
func ParseJob(id string, body []byte) (Job, error) {
	var in struct {
		ID        *string         `json:"jobId"`
		Type      JobType         `json:"type"`
		Method    json.RawMessage `json:"cloudToDeviceMethod"`
		Twin      json.RawMessage `json:"updateTwin"`
		Message   json.RawMessage `json:"cloudToDeviceMessage"`
		Condition *string         `json:"queryCondition"`
		Start     *string         `json:"startTime"`
		Seconds   Number          `json:"maxExecutionTimeInSeconds"`
		Rate      Number          `json:"maxDevicesPerSecond"`
		Halt      Number          `json:"haltAboveFailedPercent"`
	}
	if len(body) > MaxJobBody {
		return Job{}, fmt.Errorf("%w: the job has %d bytes; at most %d are allowed", ErrTooLarge, len(body), MaxJobBody)
	}
	if err := json.Unmarshal(body, &in); err != nil {
		var kind *json.UnmarshalTypeError
		if errors.As(err, &kind) {
			return Job{}, fmt.Errorf("%w: the field %q cannot be a JSON %s", ErrArgument, kind.Field, kind.Value)
		}
		return Job{}, fmt.Errorf("%w: cannot parse the job: %w", ErrFormat, err)
	}
	if err := ValidID(id); err != nil {
		return Job{}, fmt.Errorf("invalid job ID: %w", err)
	}
	j := Job{ID: id, Type: in.Type, Seconds: int(DefaultJobTime / time.Second), Rate: int(in.Rate), Halt: int(in.Halt)}
	if in.Condition != nil {
		j.Condition = *in.Condition
	}
	if in.Seconds != 0 {
		j.Seconds = int(in.Seconds)
	}
	if in.Start != nil && *in.Start != "" {
		at, err := ParseTime(*in.Start)
		if err != nil {
			return Job{}, fmt.Errorf("invalid startTime: %w", err)
		}
		j.Start = at
	}
	switch {
	case in.ID != nil && *in.ID != "" && *in.ID != id:
		return Job{}, fmt.Errorf("%w: the jobId %q in the request body does not match %q in the URL", ErrArgument, clipText(*in.ID), id)
	case j.Seconds < 1 || time.Duration(j.Seconds) > MaxJobExecution/time.Second:
		return Job{}, fmt.Errorf("%w: maxExecutionTimeInSeconds is %d; it must be from 1 to %d", ErrArgument, j.Seconds, MaxJobExecution/time.Second)
	case j.Rate < 0 || j.Halt < 0 || j.Halt > 100:
		return Job{}, fmt.Errorf("%w: maxDevicesPerSecond must not be negative, and haltAboveFailedPercent must be from 0 to 100", ErrArgument)
	}
	switch j.Type {
	case JobTwin:
		if !isObject(in.Twin) {
			return Job{}, fmt.Errorf("%w: a job of type %s requires the field updateTwin", ErrArgument, j.Type)
		}
		j.Twin = compactJSON(in.Twin)
		_, _, err := j.TwinChange()
		return j, err
	case JobMethod:
		if !isObject(in.Method) {
			return Job{}, fmt.Errorf("%w: a job of type %s requires the field cloudToDeviceMethod", ErrArgument, j.Type)
		}
		j.Method = compactJSON(in.Method)
		_, err := j.MethodCall(Ref{Device: "any"})
		return j, err
	case JobMessage:
		if !isObject(in.Message) {
			return Job{}, fmt.Errorf("%w: a job of type %s requires the field cloudToDeviceMessage", ErrArgument, j.Type)
		}
		j.Message = compactJSON(in.Message)
		_, err := j.Command(Ref{Device: "any"}, j.Start)
		return j, err
	}
	return Job{}, fmt.Errorf("%w: the job type must be %s, %s or (in the admin API) %s, not %q", ErrArgument, JobTwin, JobMethod, JobMessage, clipText(string(j.Type)))
}

func isObject(b json.RawMessage) bool { b = bytes.TrimSpace(b); return len(b) > 0 && b[0] == '{' }

func clipText(s string) string { return fmt.Sprintf("%.64s", s) }

func compactJSON(b []byte) json.RawMessage {
	var out bytes.Buffer
	if json.Compact(&out, b) != nil {
		return b
	}
	return out.Bytes()
}

// TwinChange returns the change of a twin job and the etag that it depends on.
func (j *Job) TwinChange() (body []byte, ifMatch string, err error) {
	var in struct {
		ETag *string `json:"etag"`
	}
	if err := json.Unmarshal(j.Twin, &in); err != nil {
		return nil, "", fmt.Errorf("%w: cannot parse the job's updateTwin: %w", ErrArgument, err)
	}
	if _, err := parseServicePatch(j.Twin); err != nil {
		return nil, "", fmt.Errorf("the job has an invalid twin patch in updateTwin: %w", err)
	}
	if in.ETag != nil {
		ifMatch = *in.ETag
	}
	return j.Twin, ifMatch, nil
}

// MethodCall returns the call of a method job for a device or module.
func (j *Job) MethodCall(ref Ref) (MethodCall, error) {
	var in jobMethod
	if err := json.Unmarshal(j.Method, &in); err != nil {
		return MethodCall{}, fmt.Errorf("%w: cannot parse the job's cloudToDeviceMethod: %w", ErrArgument, err)
	}
	response := int(DefaultMethodResponse / time.Second)
	if in.Response != 0 {
		response = int(in.Response)
	}
	if response < int(MinResponseTimeout/time.Second) || response > maxResponseTimeout || in.Connect < 0 || int(in.Connect) > maxConnectTimeout {
		return MethodCall{}, fmt.Errorf("%w: responseTimeoutInSeconds must be from 5 to %d, and connectTimeoutInSeconds from 0 to %d", ErrArgument, maxResponseTimeout, maxConnectTimeout)
	}
	if err := checkJobTopics(jobTopic(in.Topic, Ref{}), jobTopic(in.ResponseTopic, Ref{})); err != nil {
		return MethodCall{}, err
	}
	c := MethodCall{
		Name: in.Name, Payload: in.Payload, Topic: jobTopic(in.Topic, ref), ResponseTopic: jobTopic(in.ResponseTopic, ref),
		ConnectTimeout: time.Duration(in.Connect) * time.Second, ResponseTimeout: time.Duration(response) * time.Second,
	}
	return c, c.Check()
}

// UsesTopic reports whether a valid job sends its message or method call on an MQTT topic.
func (j *Job) UsesTopic() bool {
	ref := Ref{Device: "any"}
	if j.Type == JobMessage {
		c, _ := j.Command(ref, j.Start)
		return c.Topic != ""
	}
	c, _ := j.MethodCall(ref)
	return c.Topic != ""
}

// Deadline is when devices that have not been begun are given up.
func (j *Job) Deadline() time.Time { return j.Start.Add(time.Duration(j.Seconds) * time.Second) }

// Over reports whether a job that has ended has been kept for as long as history
// says.
func (j *Job) Over(now time.Time, history time.Duration) bool {
	return j.Settled && now.Sub(j.Ended) > history
}

// Actions that change a job; they are the header action of its records.
const (
	JobActionCreate  = "create"
	JobActionStart   = "start"
	JobActionHalt    = "halt"
	JobActionEnd     = "end"
	JobActionCancel  = "cancel"
	JobActionSettled = "settled"
	JobActionForget  = "forget"
)

// Create makes a job of what a client asks for.
func (j *Job) Create(at time.Time) {
	j.Created, j.Ended, j.Reason, j.Settled = at, time.Time{}, "", false
	j.Status = JobScheduled
	if !j.Start.After(at) {
		j.Start, j.Status = at, JobQueued
	}
}

// Step changes a job by one of the actions but create and forget. reason says
// why a job is halted or can't run. An action that the job is past changes
// nothing; to cancel a job that has ended is ErrJobEnded.
func (j *Job) Step(action, reason string, at time.Time) error {
	switch action {
	case JobActionStart:
		if j.Status == JobQueued || j.Status == JobScheduled {
			j.Status = JobRunning
		}
	case JobActionHalt:
		if !j.Status.Ended() {
			j.Reason = reason
		}
	case JobActionEnd:
		if !j.Status.Ended() {
			j.Status, j.Ended, j.Settled = JobCompleted, at, true
			if reason != "" {
				j.Reason = reason
			}
			if j.Reason != "" {
				j.Status = JobFailed
			}
		}
	case JobActionCancel:
		if j.Status.Ended() {
			return fmt.Errorf("%w: job %s has the status %s", ErrJobEnded, j.ID, j.Status)
		}
		j.Status, j.Ended = JobCancelled, at
	case JobActionSettled:
		if j.Status.Ended() {
			j.Settled = true
		}
	default:
		return fmt.Errorf("%w: unknown job action %q", ErrArgument, clipText(action))
	}
	return nil
}

// JobKey is the key of a job's own records in the device log. No device ID contains a slash.
func JobKey(id string) string { return "/jobs/" + id }
