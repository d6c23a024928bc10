package wire

import (
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// The SQLSTATEs that the server sends.
const (
	Warning               = "01000"
	ProtocolViolation     = "08P01"
	NotSupported          = "0A000"
	SeveralRows           = "21000"
	DataException         = "22000"
	NumberOutOfRange      = "22003"
	InvalidTime           = "22007"
	TimeOutOfRange        = "22008"
	DivisionByZero        = "22012"
	BadEncoding           = "22021"
	InvalidValue          = "22023"
	InvalidText           = "22P02"
	InvalidBinary         = "22P03"
	ActiveTransaction     = "25001"
	ReadOnly              = "25006"
	NoTransaction         = "25P01"
	FailedTransaction     = "25P02"
	UndefinedStatement    = "26000"
	InvalidAuthorization  = "28000"
	InvalidPassword       = "28P01"
	UndefinedCursor       = "34000"
	UndefinedSavepoint    = "3B001"
	UndefinedSchema       = "3F000"
	Forbidden             = "42501"
	Syntax                = "42601"
	AmbiguousColumn       = "42702"
	UndefinedColumn       = "42703"
	UndefinedObject       = "42704"
	Grouping              = "42803"
	TypeMismatch          = "42804"
	CannotCast            = "42846"
	UndefinedFunction     = "42883"
	UndefinedTable        = "42P01"
	DuplicateCursor       = "42P03"
	DuplicateStatement    = "42P05"
	InsufficientResources = "53000"
	TooManyConnections    = "53300"
	LimitExceeded         = "54000"
	FixedSetting          = "55P02"
	Canceled              = "57014"
	Shutdown              = "57P01"
	IdleTimeout           = "57P05"
	SystemError           = "58000"
	Internal              = "XX000"
	DataCorrupted         = "XX001"
)

// Error is an error as a client gets it.
type Error struct {
	Code, Message string
	// Position counts the characters of the client's text from 1. It is 0 if the error has no position.
	Position int
	// Routine is the name of a function in PostgreSQL, by which JDBC recognizes some errors.
	Routine string
}

// Errorf returns an error with an SQLSTATE.
func Errorf(code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

func (e *Error) Error() string { return e.Message }

// Response returns the error's message with a severity, such as ERROR or FATAL.
func (e *Error) Response(severity string) *pgproto3.ErrorResponse {
	return &pgproto3.ErrorResponse{
		Severity: severity, SeverityUnlocalized: severity, Code: e.Code, Message: Clean(e.Message), Position: int32(e.Position), Routine: e.Routine,
	}
}

// Clean replaces what no text of PostgreSQL can have: invalid UTF-8, and NUL, which would end the text.
func Clean(text string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), "\x00", "\uFFFD")
}
