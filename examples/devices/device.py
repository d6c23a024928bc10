"""A device that sends temperature readings with the Azure IoT device SDK for Python.

Environment:
    IOTHUB_DEVICE_CONNECTION_STRING  output of `gemello connection-string --device ID`
    CA_FILE                          the hub's CA certificate (default: data/pki/ca.pem)
"""

import argparse
import json
import os
from datetime import datetime, timedelta, timezone
from pathlib import Path

from azure.iot.device import IoTHubDeviceClient, Message


def send(connection_string: str, ca_file: Path, temperatures: list[float], age: timedelta) -> None:
    client = IoTHubDeviceClient.create_from_connection_string(
        connection_string, server_verification_cert=ca_file.read_text()
    )
    try:
        client.connect()
        measured = (datetime.now(timezone.utc) - age).strftime("%Y-%m-%dT%H:%M:%SZ")
        for temperature in temperatures:
            body = json.dumps({"temperature": temperature, "time": measured})
            # Routes can filter on the body only if the message is marked as JSON in UTF-8.
            message = Message(body, content_type="application/json", content_encoding="utf-8")
            client.send_message(message)  # returns when the hub has stored the message on disk
            print("sent", body)
    finally:
        client.shutdown()


def main() -> None:
    parser = argparse.ArgumentParser(description="Send one message per temperature.")
    parser.add_argument("temperature", type=float, nargs="+")
    parser.add_argument(
        "--minutes-ago", type=float, default=0, help="when the readings were taken (default: now)"
    )
    args = parser.parse_args()

    connection_string = os.environ.get("IOTHUB_DEVICE_CONNECTION_STRING")
    if not connection_string:
        parser.error(
            "set IOTHUB_DEVICE_CONNECTION_STRING to the output of "
            "`gemello connection-string --device ID`"
        )
    ca_file = Path(os.environ.get("CA_FILE", "data/pki/ca.pem"))
    if not ca_file.is_file():
        parser.error(f"{ca_file} does not exist; set CA_FILE to the hub's CA certificate")
    send(connection_string, ca_file, args.temperature, timedelta(minutes=args.minutes_ago))


if __name__ == "__main__":
    main()
