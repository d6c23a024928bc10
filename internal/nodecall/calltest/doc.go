// Package calltest pins the bytes of calls between nodes, which must stay readable for other releases.
package calltest
