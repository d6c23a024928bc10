# Defines the .deb and .rpm packages. main.go sets ARCH, VERSION and BUILT.
name: gemello
arch: ${ARCH}
version: ${VERSION}
section: net
priority: optional
maintainer: gemello maintainers
description: |
  Self-hosted IoT platform
  gemello is a device hub for unmodified Azure IoT devices, with a built-in
  event-time stream processor. Any Kafka client can read the results.
homepage: https://github.com/gemello/gemello
license: Apache-2.0
contents:
  - {src: "${BUILT}/gemello", dst: /usr/bin/gemello, expand: true, file_info: {mode: 0755}}
  - {src: "${BUILT}/THIRD-PARTY-LICENSES", dst: /usr/share/doc/gemello/THIRD-PARTY-LICENSES, expand: true, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/doc/gemello/copyright, file_info: {mode: 0644}}
  - {src: deploy/packaging/gemello.yaml, dst: /etc/gemello/gemello.yaml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: deploy/packaging/gemello.service, dst: /usr/lib/systemd/system/gemello.service, file_info: {mode: 0644}}
  - {src: deploy/packaging/edge.yaml, dst: /etc/gemello/edge.yaml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: deploy/packaging/gemello-edge.service, dst: /usr/lib/systemd/system/gemello-edge.service, file_info: {mode: 0644}}
  - {src: deploy/packaging/gemello.sysusers, dst: /usr/lib/sysusers.d/gemello.conf, file_info: {mode: 0644}}
overrides:
  deb:
    depends: [systemd | systemd-standalone-sysusers | systemd-sysusers]
    scripts:
      postinstall: deploy/packaging/deb/postinst
      preremove: deploy/packaging/deb/prerm
      postremove: deploy/packaging/deb/postrm
  rpm:
    depends: [systemd]
    scripts:
      postinstall: deploy/packaging/rpm/post
      preremove: deploy/packaging/rpm/preun
      postremove: deploy/packaging/rpm/postun
rpm:
  buildhost: gemello
