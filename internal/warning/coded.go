package warning

// Coded says why an answer may be incomplete, or may not be what the user meant.
type Coded struct {
	// Code is for programs, and never changes.
	Code string `json:"code"`
	// Message is for people, and may be reworded.
	Message string `json:"message"`
}
