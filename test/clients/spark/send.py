"""Sends the messages FIRST to LAST-1 over MQTT, with connection and twin events between them.

    send.py GEMELLO DATA FIRST LAST

Each connection sends 50 messages, so the messages are spread over many commits.
"""

import base64
import hmac
import socket
import ssl
import struct
import subprocess
import sys
import time
from urllib.parse import quote

GEMELLO, DATA = sys.argv[1:3]
DEVICES = 10
PER_CONNECTION = 50


def gemello(*args: str) -> str:
    return subprocess.run([GEMELLO, *args, "--data", DATA], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def string(text: str) -> bytes:
    return struct.pack(">H", len(text)) + text.encode()


def packet(kind: int, body: bytes) -> bytes:
    """Returns an MQTT packet whose body is shorter than 16 KiB."""
    high, low = divmod(len(body), 128)
    return bytes([kind, low | 128, high] if high else [kind, low]) + body


def send(device: str, numbers: range) -> None:
    """Connects as a device, and sends one message for each number."""
    fields = dict(part.split("=", 1) for part in gemello("connection-string", "--device", device).split(";"))
    host, expiry = fields["HostName"], int(time.time()) + 600
    resource = quote(f"{host}/devices/{device}", safe="")
    mac = hmac.digest(base64.b64decode(fields["SharedAccessKey"]), f"{resource}\n{expiry}".encode(), "sha256")
    token = f"SharedAccessSignature sr={resource}&sig={quote(base64.b64encode(mac), safe='')}&se={expiry}"
    user = f"{host}/{device}/?api-version=2021-04-12"
    trust = ssl.create_default_context(cafile=f"{DATA}/pki/ca.pem")
    with trust.wrap_socket(socket.create_connection((host, 8883), 60), server_hostname=host) as tls:
        replies = tls.makefile("rb")
        tls.sendall(packet(0x10, string("MQTT") + b"\x04\xc2\x00\x3c" + string(device) + string(user) + string(token)))
        assert replies.read(4) == b"\x20\x02\x00\x00", f"{device} cannot connect"
        for n in numbers:
            tls.sendall(packet(0x32, string(f"devices/{device}/messages/events/") + struct.pack(">H", n + 1) + b'{"n":%d}' % n))
        for n in numbers:
            assert replies.read(4) == b"\x40\x02" + struct.pack(">H", n + 1), f"message {n} was not acknowledged"
        tls.sendall(packet(0xE0, b""))


def main(first: int, last: int) -> None:
    devices = [f"from-{first}-{i}" for i in range(DEVICES)]
    for device in devices:
        gemello("device", "create", device)
    for i, start in enumerate(range(first, last, PER_CONNECTION)):
        device = devices[i % DEVICES]
        send(device, range(start, min(start + PER_CONNECTION, last)))
        gemello("twin", "patch", device, "--desired", f'{{"sent":{start}}}')


if __name__ == "__main__":
    main(int(sys.argv[3]), int(sys.argv[4]))
