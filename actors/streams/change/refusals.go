package change

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
)

// errSwitching refuses an edit that must wait for the previous edit.
var errSwitching = errors.New(`cannot change the query yet, because one of two changes gives an actor's rows other times; try again when "gemello pipeline list" shows running`)

// restartError refuses a change that a restart could make. It wraps pipelines.ErrDefinition.
type restartError struct {
	cause   string // without the remedy, whose flags a folder does not have
	message string
}

func needsRestart(pipeline, cause, remedy string) error {
	return &restartError{cause: cause, message: fmt.Sprintf("pipeline %q: %s; %s", pipeline, cause, remedy)}
}

func (e *restartError) Error() string { return e.message }
func (e *restartError) Unwrap() error { return pipelines.ErrDefinition }

// invalid ends the message of a refusal with the text of pipelines.ErrDefinition. It wraps only the refusal,
// because an error that wraps two errors looks like a list of faults.
func invalid(refusal error) error {
	return fmt.Errorf("%w: %s", refusal, pipelines.ErrDefinition.Error())
}
