// Package pastsql declares the service through which features read the past. The history feature
// implements the [Service], and the features after it find the service in hub.Parts.
//
// Every query takes a [Place] from the node's budget, and reads with the rights of one user. The
// service also works while the history is off. It then reads only the log.
package pastsql
