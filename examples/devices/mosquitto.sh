#!/bin/sh
# A device without an SDK: sends one temperature reading with mosquitto_pub.
#
#   mosquitto.sh DEVICE TEMPERATURE
#
# The script needs gemello on the PATH, to create the device's SAS token.
# CA_FILE is the hub's CA certificate (default: data/pki/ca.pem).
set -eu

if [ $# != 2 ]; then
	echo "usage: $0 DEVICE TEMPERATURE" >&2
	exit 2
fi
device=$1
body="{\"temperature\":$2,\"time\":\"$(date -u +%Y-%m-%dT%H:%M:%SZ)\"}"
token=$(gemello token --device "$device")

# Routes can filter on the body only if the message is marked as JSON in UTF-8.
properties='$.ct=application%2Fjson&$.ce=utf-8'

mosquitto_pub -h localhost -p 8883 --cafile "${CA_FILE:-data/pki/ca.pem}" -q 1 \
	-i "$device" -u "localhost/$device/?api-version=2021-04-12" -P "$token" \
	-t "devices/$device/messages/events/$properties" -m "$body"
echo "sent $body"
