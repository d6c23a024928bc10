// Package nodecmd has the commands that inspect and remove running nodes: status, metrics, pools,
// cluster and node.
package nodecmd
