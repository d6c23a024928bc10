package session

import (
	"cmp"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
)

// explain gives an error its SQLSTATE.
func (s *Session) explain(err error) *wire.Error {
	if known, ok := errors.AsType[*wire.Error](err); ok {
		return known
	}

	_, refused := errors.AsType[*share.Refusal](err)
	_, overMemory := errors.AsType[*past.MemoryError](err)
	down := outage.Current(s.ctx)

	var code string
	switch {
	case errors.Is(err, rest.ErrQueryTimeout), errors.Is(err, rest.ErrQueryCanceled):
		code = wire.Canceled
	case refused:
		code = wire.InsufficientResources
	case errors.Is(err, rest.ErrQueryLimit), overMemory:
		code = wire.LimitExceeded
	case errors.Is(err, rest.ErrForbidden):
		code = wire.Forbidden
	case errors.Is(err, device.ErrNoObject):
		code = wire.UndefinedTable
	case errors.Is(err, rest.ErrSQL):
		code = wire.Syntax
	case errkind.Of(err) == errkind.SeveralRows: // also a device.ErrArgument
		code = wire.SeveralRows
	case errors.Is(err, device.ErrArgument):
		code = wire.InvalidValue
	case errors.Is(err, rest.ErrDamaged):
		code = wire.DataCorrupted
	case down != nil: // the outage explains more than the error that it has caused
		code = wire.SystemError
		err = down
	case !rest.Classify(err).Hide: // the message is meant for users
		code = wire.SystemError
	default:
		s.o.Logger.Error("a query on the PostgreSQL port failed", "user", s.user.Name, "err", err)
		return wire.Errorf(wire.Internal, "the query failed with an internal error; ask an admin to check the node's log")
	}

	return &wire.Error{Code: code, Message: rest.Classify(err).Message(err)}
}

// sqlStates has the SQLSTATE for each kind of the engine's errors. Any other error is one of syntax.
var sqlStates = map[errkind.Kind]string{
	errkind.UnknownFunction:  wire.UndefinedFunction,
	errkind.UnknownTable:     wire.UndefinedTable,
	errkind.UnknownColumn:    wire.UndefinedColumn,
	errkind.AmbiguousColumn:  wire.AmbiguousColumn,
	errkind.NotSupported:     wire.NotSupported,
	errkind.Grouping:         wire.Grouping,
	errkind.WrongOperand:     wire.UndefinedFunction,
	errkind.TypeMismatch:     wire.TypeMismatch,
	errkind.CannotCast:       wire.CannotCast,
	errkind.InvalidText:      wire.InvalidText,
	errkind.InvalidTime:      wire.InvalidTime,
	errkind.InvalidArgument:  wire.InvalidValue,
	errkind.NumberOutOfRange: wire.NumberOutOfRange,
	errkind.TimeOutOfRange:   wire.TimeOutOfRange,
	errkind.DivisionByZero:   wire.DivisionByZero,
	errkind.SeveralRows:      wire.SeveralRows,
	errkind.LimitExceeded:    wire.LimitExceeded,
	errkind.CannotCompute:    wire.DataException,
}

// locate gives a mistake in the statement's query its SQLSTATE and its position in the client's text. It returns
// any other error as it is.
func (st *statement) locate(err error) error {
	mistake, ok := errors.AsType[*syntax.Error](err)
	if !ok {
		return err
	}

	e := &wire.Error{Code: cmp.Or(sqlStates[mistake.Kind], wire.Syntax), Message: mistake.Msg}
	if mistake.Expected != "" {
		e.Message += "; expected " + mistake.Expected
	}

	if lines := strings.SplitAfter(st.Text, "\n"); 1 <= mistake.Line && mistake.Line <= len(lines) {
		e.Position = utf8.RuneCountInString(st.before+strings.Join(lines[:mistake.Line-1], "")) + mistake.Column
	}
	return e
}
