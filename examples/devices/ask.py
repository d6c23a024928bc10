"""A device that asks the hub for its dew point and waits for the answer.

The question is a telemetry message. The query in queries/answers.sql computes the answer, and an
action sink sends the answer back as a cloud-to-device message with the same correlation ID.

Environment:
    IOTHUB_DEVICE_CONNECTION_STRING  output of `gemello connection-string --device ID`
    CA_FILE                          the hub's CA certificate (default: data/pki/ca.pem)
"""

import argparse
import json
import os
import queue
import sys
import uuid
from datetime import datetime, timezone
from pathlib import Path

from azure.iot.device import IoTHubDeviceClient, Message

TIMEOUT_SECONDS = 30


def ask(client: IoTHubDeviceClient, question: dict) -> str:
    """Sends a question and returns its answer. Raises queue.Empty if no answer arrives."""
    correlation_id = str(uuid.uuid4())
    answers = queue.Queue()

    def receive(message: Message) -> None:
        # The device's queue can also hold answers to earlier questions.
        if message.correlation_id == correlation_id:
            answers.put(message.data.decode())

    client.on_message_received = receive
    message = Message(json.dumps(question), content_type="application/json", content_encoding="utf-8")
    message.correlation_id = correlation_id
    client.send_message(message)
    return answers.get(timeout=TIMEOUT_SECONDS)


def main() -> None:
    parser = argparse.ArgumentParser(description="Ask the hub for the dew point.")
    parser.add_argument("temperature", type=float)
    parser.add_argument("humidity", type=float, help="relative humidity in percent")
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

    client = IoTHubDeviceClient.create_from_connection_string(
        connection_string, server_verification_cert=ca_file.read_text()
    )
    try:
        client.connect()
        now = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
        print("answer:", ask(client, {"question": "dewPoint", "time": now, **vars(args)}))
    except queue.Empty:
        sys.exit("no answer arrived; check `gemello sink show answers`")
    finally:
        client.shutdown()


if __name__ == "__main__":
    main()
