# Configuration of the gemello service. To list all keys, run: gemello serve --help
# To apply a change, run: sudo systemctl restart gemello

# The names that devices and services use to reach this hub. Connection strings
# use the first name. With the two names below, the hub accepts only local
# connections. Adding another name creates a new CA, which devices must then trust.
hostnames: [localhost, 127.0.0.1]

data: /var/lib/gemello

# How long the hub keeps telemetry and results, and how much disk space they can use.
log:
  retention: 7d
  retention_bytes: 10GiB

# Uncomment these lines to make a backup every hour. The installation guide shows how to
# prepare the folder. Keep a copy of /var/lib/gemello/hub.key elsewhere: a restore needs it.
#backup:
#  location: /mnt/backups/hub

# Uncomment these lines to use your own TLS certificate instead of a generated one.
#tls:
#  cert: /etc/gemello/tls.pem
#  key: /etc/gemello/tls.key
