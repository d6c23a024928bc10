# The gemello image, which contains the binary, its license and the public CA certificates.
#
#   podman build -t gemello .   # compiles gemello in a container
#   make image                  # builds the target "local", which downloads no base image
#
# The node does not run as root, so it needs a sysctl to listen on port 443. Docker sets the sysctl
# by default, but Podman does not:
#
#   podman run --sysctl net.ipv4.ip_unprivileged_port_start=0 -p 8883:8883 -p 5671:5671 -p 443:443 \
#     -v gemello:/data gemello --hostname hub.example.com

# scratch has no mkdir, so this stage provides an empty directory to copy. Podman creates a WORKDIR
# only if another step follows it.
FROM scratch AS empty
WORKDIR /empty
COPY LICENSE /

FROM scratch AS base
COPY --from=empty /LICENSE /
# A new volume inherits the owner of its mount point. /files is for a shared files.dir.
COPY --from=empty --chown=65532:65532 /empty /data
COPY --from=empty --chown=65532:65532 /empty /files
USER 65532:65532
VOLUME /data
# Port 5432 requires listeners.postgres, and port 7081 listeners.metrics. Port 9092 requires
# log.listen, log.advertise and log.auth_file.
EXPOSE 443 5432 5671 7081 8883 9092
ENTRYPOINT ["/gemello", "serve", "--data", "/data"]

# Packages bin/gemello, which must be built for Linux. The brackets make two files optional: the CA
# certificates, which the node needs only to connect to servers that have a public certificate, and
# the licenses of the libraries, which the release workflow copies from an archive.
FROM base AS local
COPY --chmod=0555 bin/gemello bin/ca-certificates.cr[t] bin/THIRD-PARTY-LICENSE[S] /
ENV SSL_CERT_FILE=/ca-certificates.crt

FROM docker.io/library/golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -pgo deploy/packaging/gemello.pgo -ldflags '-s -w' -o /gemello ./cmd/gemello

FROM base
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /gemello /gemello
