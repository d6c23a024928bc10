"""Prints the telemetry of all devices, using the Azure Event Hubs client for Python.

Environment:
    EVENT_HUB_CONNECTION_STRING  output of `gemello connection-string --events`
    CA_FILE                      the hub's CA certificate (default: data/pki/ca.pem)
"""

import asyncio
import os
import sys

from azure.eventhub import EventData
from azure.eventhub.aio import EventHubConsumerClient, PartitionContext


async def on_event(context: PartitionContext, event: EventData) -> None:
    # Routes can also send twin, lifecycle and connection events to the built-in endpoint.
    if event.system_properties.get(b"iothub-message-source") == b"Telemetry":
        device = event.system_properties[b"iothub-connection-device-id"].decode()
        print(f"{device} {event.body_as_str()}", flush=True)


async def read(connection_string: str, ca_file: str) -> None:
    client = EventHubConsumerClient.from_connection_string(
        connection_string, consumer_group="$Default", connection_verify=ca_file
    )
    async with client:
        await client.receive(on_event, starting_position="-1")  # "-1" is the oldest event


def main() -> None:
    connection_string = os.environ.get("EVENT_HUB_CONNECTION_STRING")
    if not connection_string:
        sys.exit(
            "set EVENT_HUB_CONNECTION_STRING to the output of `gemello connection-string --events`"
        )
    try:
        asyncio.run(read(connection_string, os.environ.get("CA_FILE", "data/pki/ca.pem")))
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
