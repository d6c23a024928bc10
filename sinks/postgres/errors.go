package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gemello/gemello/sinks"
)

// SQLSTATE codes.
const (
	codeNoUniqueIndex = "42P10"
	codeNoTable       = "42P01"
	codeNoPrivilege   = "42501"
	codeLockTimeout   = "55P03"
	codeForeignKey    = "23503"
)

// refusal is an error that a row of the batch caused.
type refusal struct{ message, remedy string }

func (r *refusal) Error() string { return r.message }
func (r *refusal) Unwrap() error { return sinks.ErrRefused }

// Remedy says what to do if the table rejects all rows in this way.
func (r *refusal) Remedy() string { return r.remedy }

func refuse(format string, args ...any) error { return &refusal{message: fmt.Sprintf(format, args...)} }

func isRefusal(err error) bool { return errors.Is(err, sinks.ErrRefused) }

func hasCode(err error, code string) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == code
}

// blameRow turns the error of a statement that contains rows into a refusal, if a row caused the
// error. In case of doubt the error stays as it is: a sink that waits loses nothing, whereas a
// wrong refusal sends the whole topic to the dead-letter topic.
func blameRow(err error) error {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && causedByRow(e) {
		return &refusal{"PostgreSQL rejected the row: " + describe(e), tableRemedy(e)}
	}
	return err
}

// tableRemedy returns the change to the table after which it would accept a rejected row.
func tableRemedy(e *pgconn.PgError) string {
	switch {
	case e.Routine == "ExecFindPartition":
		return "create the missing partition"
	case e.Code == "23502":
		return "give the column a default or allow NULL"
	case e.Code == codeForeignKey:
		return "add the rows that the foreign key refers to"
	case e.Code == "23505":
		return "set --key to update existing rows"
	case e.Code[:2] == "22":
		return "correct the sender if the values are wrong; otherwise change the type of the column"
	}
	return "change the constraint, trigger or policy that rejects the rows"
}

func causedByRow(e *pgconn.PgError) bool {
	if e.SeverityUnlocalized != "ERROR" || len(e.Code) != 5 {
		return false
	}
	switch e.Code[:2] {
	case "22": // data exception
		return e.Code != "2200H" // a sequence is used up
	case "21", "23", "27", "44", "P0": // cardinality, constraint, trigger, view's check option, PL/pgSQL
		return true
	case "54": // the row, an index entry or the nesting of a value is too large
		return e.Routine != "GetNewTransactionId" && e.Routine != "GetNewMultiXactId" // not wraparound
	case "08", "25", "40", "53", "55", "57", "58": // the state of the server or of the transaction
		return false
	}
	if e.Routine == "exec_stmt_raise" || e.Routine == "ExecWithCheckOptions" {
		return true // a trigger with its own code, or a row security policy
	}
	// Some types report bad input as a syntax error or an internal error.
	return copyColumn(e) != "" && (e.Code == "42601" || e.Code == "XX000" || e.Code == "0A000")
}

// copyColumn returns the column whose value COPY could not parse, or "".
func copyColumn(e *pgconn.PgError) string {
	_, where, _ := strings.Cut(e.Where, "COPY ")
	_, column, _ := strings.Cut(where, ", column ")
	column, _, _ = strings.Cut(column, ": ")
	return column
}

// describe returns the database's message on one line.
func describe(e *pgconn.PgError) string {
	text := shorten(e.Message)
	if column := copyColumn(e); column != "" {
		text += fmt.Sprintf(", in column %.63q", column)
	}
	if e.Detail != "" {
		text += ": " + shorten(strings.TrimSuffix(e.Detail, "."))
	}
	return text + " (SQLSTATE " + e.Code + ")"
}

// shorten limits a message, which may quote a value of any size.
func shorten(text string) string {
	const limit = 400
	if len(text) > limit {
		text = text[:limit] + "…"
	}
	return strings.ToValidUTF8(strings.Join(strings.Fields(text), " "), "")
}

// remedy returns what a user can do about an error that makes the sink wait.
func remedy(code string) string {
	switch code {
	case "28P01", "28000":
		return "; check the user and the password, and apply the sink again if the URL must change"
	case "3D000":
		return "; create the database"
	case "25006":
		return "; the sink needs a database that accepts writes (if the URL lists several hosts, use target_session_attrs=read-write)"
	case "53100":
		return "; free disk space on the database server"
	case codeNoPrivilege:
		return "; grant the privilege to the sink's user"
	case codeLockTimeout:
		return "; another session holds a lock that the sink needs, see pg_stat_activity"
	}
	return ""
}

// explain returns the error that users see.
func explain(err error) error {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return fmt.Errorf("PostgreSQL reports: %s%s", describe(e), remedy(e.Code))
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("PostgreSQL did not answer in time: %w", err)
	}
	if isDisconnect(err) {
		return fmt.Errorf("the connection to PostgreSQL was lost: %w", err)
	}
	return err
}

func isDisconnect(err error) bool {
	_, ok := errors.AsType[*net.OpError](err)
	return ok || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) || errors.Is(err, pgconn.ErrConnClosed)
}

// connectError reduces the errors of all attempts to connect, with and without TLS, to one line.
func connectError(config *pgconn.Config, err error) error {
	address := net.JoinHostPort(config.Host, strconv.Itoa(int(config.Port)))
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return fmt.Errorf("cannot connect to PostgreSQL at %s: %s%s", address, describe(e), remedy(e.Code))
	}
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "dial" {
		return fmt.Errorf("cannot connect to PostgreSQL at %s: %w; check that the server is running and reachable", address, e.Err)
	}
	if e, ok := errors.AsType[*pgconn.ConnectError](err); ok {
		err = e.Unwrap()
	}
	return fmt.Errorf("cannot connect to PostgreSQL at %s: %s%s", address, shorten(err.Error()), remedyForTLS(err))
}
