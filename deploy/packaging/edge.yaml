# Configuration of the gemello-edge service. To list all keys, run: gemello edge run --help
# To apply a change, run: sudo systemctl restart gemello-edge

# The names that devices use to reach this gateway. Put their GatewayHostName first. With the two
# names below, the gateway accepts only local connections. Adding another name creates a new CA,
# which devices must then trust.
hostnames: [localhost, 127.0.0.1]

data: /var/lib/gemello-edge

edge:
  # The connection string of the gateway's edge device.
  connection: /etc/gemello/edge-connection.txt
  # Uncomment this line unless the hub has a certificate from a public CA.
  #hub_ca: /etc/gemello/hub-ca.pem
  # How much disk space the messages for the hub can use.
  store_bytes: 1GiB
