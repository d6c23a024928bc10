// Package relay is a TCP load balancer for tests, which stands for the link between an edge gateway
// and its hub. The link can be cut, and it can lose what is sent in one or both directions.
package relay
