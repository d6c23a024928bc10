package device

// ProblemKind says what the driver of a device type could not use. Package driver lists the kinds.
type ProblemKind string

// DriverProblem describes the values of one message that had the same kind of problem in the same field.
type DriverProblem struct {
	Kind  ProblemKind `json:"kind"`
	Field string      `json:"field,omitempty"`
	Count int64       `json:"count"`
	// Example is the first such value as JSON, or a description.
	Example string `json:"example"`
}
