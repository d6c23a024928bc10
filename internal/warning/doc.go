// Package warning has the types in which the hub reports that something is wrong. A [Problem] lasts as long
// as its cause, and belongs to the hub's list of problems. A [Coded] warning comes with an answer of the
// history, a query, an export or a dashboard. Each package declares its own codes. A [Positioned] warning is
// about the text of a query, and passes unchanged from the compiler to the admin API.
package warning
