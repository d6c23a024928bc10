# podman build -t gemello .
# podman run -p 8883:8883 -p 443:443 -v gemello:/data gemello --hostname hub.example.net
FROM docker.io/library/golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o /gemello ./cmd/gemello && mkdir /empty

FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /gemello /gemello
COPY --from=build --chown=65532:65532 --chmod=0700 /empty /data
# The node does not run as root. To listen on port 443, it needs the container setting
# net.ipv4.ip_unprivileged_port_start=0, which Podman and Docker apply by default.
USER 65532:65532
VOLUME /data
# To use port 9092 for Kafka clients, set log.listen, log.advertise and log.auth_file.
EXPOSE 443 5671 8883 9092
ENTRYPOINT ["/gemello", "serve", "--data", "/data"]
