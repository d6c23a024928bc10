// Package execution has what pipelines and queries over the past both need to run a compiled query: the
// stage for each operator, and the contract of the engine that runs user functions. The package is pure.
package execution
