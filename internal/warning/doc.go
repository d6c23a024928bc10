// Package warning has the two types of warnings. A [Coded] warning comes with an answer of the history, a
// query, an export or a dashboard. Each package declares its own codes. A [Positioned] warning is about the
// text of a query, and passes unchanged from the compiler to the admin API.
package warning
