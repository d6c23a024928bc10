// Package edge runs a node as an edge gateway: a small hub on a site that keeps working without its
// parent hub, and passes everything on when the link is back.
//
// A gateway is an ordinary node with one partition and the embedded log. [Serve] starts that node
// and connects the packages below this one to it.
package edge
