// Package sqlcases runs the SQL cases in testdata on three paths, which must agree:
//
//   - past is a query over the past. It runs several times, with parts of different sizes.
//   - pipeline is a dry run of the pipelines core. With TIMESTAMP BY, each record arrives at its event time.
//   - port is a client of the PostgreSQL listener, with the real catalog.
//
// SQL has two name resolvers. A pipeline always uses the steps, the port always uses the binder, and a query
// over the past chooses by its shape. A case that runs on all paths therefore covers both resolvers.
//
// # Add a case
//
// Add the case to the file for its topic, or begin a new file. A blank line ends each command.
//
//	input devices
//	a 1  {"t":20}
//	b 61 {"t":31}
//	----
//
//	query
//	SELECT deviceId, t FROM devices WHERE t > 25
//	----
//	{"deviceId":"b","t":31}
//
// Then run the file. With -rewrite, the test fills in the results, which you must check.
//
//	go test ./test/sqlcases -run TestCases/windows -rewrite
//
// # Commands
//
//   - "input SOURCE" replaces the records of devices or of a topic. A line has the device ID or key, the arrival
//     in seconds after 2026-01-01T00:00:00Z, and the payload. The range of past is that day, and now() is 00:02.
//   - "twins" replaces the registered devices. A line has a device ID and the tags.
//   - "query" runs a query. The result is the rows and any lines with "warning:", or a line with "error:".
//   - "select" runs "SELECT (LINE) AS v FROM devices" for each line, and shows the values.
//
// # Paths that do not agree
//
// A case shows the result of the first path that it does not list as an exception. The other paths must have the
// same error, or else the same rows, and a warning if and only if that first path has a warning. A pipeline may
// order its rows differently, and the port may fold the names of columns to lower case. The exceptions are:
//
//   - "query refused=pipeline" or "refused=(pipeline,port)": the path rejects the text with an error of its own.
//   - "query differs=port": the path has another result, which the case shows too. Say why in a comment (#).
//
// A case fails if an exception is missing or untrue, also with -rewrite.
package sqlcases
