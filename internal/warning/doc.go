// Package warning has the type of the warnings that come with an answer. The history, queries, exports and
// dashboards pass such warnings to each other. Each package declares the codes of its own warnings.
package warning
