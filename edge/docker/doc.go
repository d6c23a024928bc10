// Package docker runs modules as containers, through the HTTP API of Docker or Podman on a Unix
// socket.
//
// Labels mark each container with its gateway and module. The driver never changes a container
// without these labels, so several gateways and other programs can share an engine. A container
// keeps running while its gateway is down, and the restarted gateway adopts the container.
//
// Access to an engine amounts to root on the host, and a deployment comes from a twin. The driver
// therefore passes on only those createOptions that are known to be harmless, or that the operator
// has permitted in edge.allow. Package createoptions has the rules.
package docker
