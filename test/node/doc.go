// Package node has the tests that need a whole node with all features, such as those of repairs,
// limited users, the rights of the routes and the shared memory pools.
//
// The tests share one package, because each further package would link the whole product again.
package node
