package bus

// Denial is the error of an ingest.Refusal whose client has stayed connected.
type Denial struct {
	Action string // "publish" or "subscribe"
	Err    error
}

func (d Denial) Error() string { return d.Err.Error() }

// Denied returns the action. The list of refusals looks for this method.
func (d Denial) Denied() string { return d.Action }
