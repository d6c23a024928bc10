// Package deploy tests the Helm chart, the Kubernetes manifest and the Compose file in deploy/.
//
// The tests need neither Kubernetes nor a container engine. They read a manifest and start each
// node as a container runtime would: in its own network namespace and an empty root directory, with
// the manifest's arguments, environment, user, sysctls, volumes and file modes, and with the
// entrypoint from the Containerfile. `gemello log` takes the place of Kafka. The tests then call
// the manifest's probes and Services, and send a message with mosquitto_pub.
//
// The tests do not imitate scheduling, load balancers, resource limits or seccomp profiles.
//
// The tests need Linux, root access, helm, ip and mosquitto_pub. They run in private network,
// mount and PID namespaces, so they can use fixed ports and leave nothing behind.
//
// image.sh tests the container image with Podman, and edge/run.sh tests the container modules of an
// edge gateway.
package deploy
