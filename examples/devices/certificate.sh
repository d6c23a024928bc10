#!/bin/sh
# Gets and renews a device's certificate with EST (RFC 7030). It needs only openssl and curl.
#
#   certificate.sh enroll ID < KEY       sign in with the device's key, read from standard input
#   certificate.sh enroll ID FACTORY     sign in with a factory certificate; the PEM file FACTORY
#                                        has the certificate, its CAs and its private key
#   certificate.sh renew ID              sign in with the current certificate
#
# ID is the registration ID. The new private key and its certificate go into one file, ID.pem. One
# rename replaces that file, so a power failure cannot leave a key with the wrong certificate.
#
#   HUB       the hub's host name and HTTPS port (default: localhost, with port 443 or else 8443)
#   HUB_CA    the file with the CA of the hub's server certificate (default: data/pki/ca.pem)
set -eu
umask 077

fail() {
	echo "certificate.sh: $*" >&2
	exit 1
}

case "${1-} $#" in
"enroll 2" | "enroll 3" | "renew 2") ;;
*) fail "usage: certificate.sh enroll ID < KEY, enroll ID FACTORY.pem, or renew ID" ;;
esac
action=$1 id=$2 file=$2.pem ca=${HUB_CA:-data/pki/ca.pem}
case $id in
"" | *[!A-Za-z0-9._:-]*) fail "a registration ID has only letters, digits and the characters - . _ :" ;;
esac
[ -r "$ca" ] || fail "cannot read $ca; set HUB_CA to the file with the hub's CA"

# The guide runs its hub on port 8443, because port 443 needs root.
if [ -z "${HUB-}" ]; then
	HUB=localhost
	curl --silent --output /dev/null --max-time 10 --cacert "$ca" "https://$HUB/readyz" || HUB=localhost:8443
fi

# The directory lies beside the file, because a rename is atomic only within one file system.
work=$(mktemp -d "./.$id.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

# The credentials go to curl in files, so that no other user sees the key in the list of processes.
if [ "$action" = renew ] || [ $# = 3 ]; then
	[ -r "${3-$file}" ] || fail "cannot read ${3-$file}, which must have a certificate and its key"
	cat "${3-$file}" >"$work/client.pem"
	printf 'cert = "%s/client.pem"\n' "$work" | sed 's/:/\\\\:/g' >"$work/credentials"
else
	read -r key || [ -n "${key-}" ] || fail "standard input must have the device's key"
	printf 'user = "%s:%s"\n' "$id" "$key" >"$work/credentials"
fi
operation=simpleenroll
[ "$action" = enroll ] || operation=simplereenroll

# Every certificate gets a new key. The hub names the device itself, and OpenSSL limits a name to 64 characters.
openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$work/new.pem"
openssl req -new -key "$work/new.pem" -subj "/CN=$(printf %.64s "$id")" -outform DER -out "$work/request.der"
openssl base64 -in "$work/request.der" -out "$work/request"

# curl repeats the request if the hub is busy. The old certificate works until the new one is used.
status=$(curl --silent --show-error --max-time 60 --retry 3 --cacert "$ca" --config "$work/credentials" \
	--header 'Content-Type: application/pkcs10' --data-binary "@$work/request" \
	--output "$work/response" --write-out '%{http_code}' "https://$HUB/.well-known/est/$operation")
[ "$status" = 200 ] || fail "the hub answered $status: $(cat "$work/response")"

openssl base64 -d -in "$work/response" | openssl pkcs7 -inform DER -print_certs | openssl x509 -out "$work/certificate.pem"
[ "$(openssl x509 -in "$work/certificate.pem" -noout -pubkey)" = "$(openssl pkey -in "$work/new.pem" -pubout)" ] ||
	fail "the hub sent a certificate for another key"

cat "$work/certificate.pem" >>"$work/new.pem"
sync "$work/new.pem" 2>/dev/null || sync
mv "$work/new.pem" "./$file"
# The rename must be on disk before the new certificate is used, because that use ends the old one.
sync . 2>/dev/null || sync
echo "$file is valid until $(openssl x509 -in "./$file" -noout -enddate | cut -d= -f2)"
