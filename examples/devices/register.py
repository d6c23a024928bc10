"""A device that asks the provisioning service for its hub, and then sends a message there.

Environment:
    PROVISIONING_IDSCOPE        the ID scope from `gemello provisioning show`
    PROVISIONING_SYMMETRIC_KEY  the device's key, unless the device has a certificate
    PROVISIONING_HOST           the host name from `gemello provisioning show` (default: localhost)
    CA_FILE                     the hub's CA certificate (default: data/pki/ca.pem)
"""

import argparse
import json
import logging
import os
import sys
from pathlib import Path

from azure.iot.device import X509, IoTHubDeviceClient, ProvisioningDeviceClient, exceptions


def register(host: str, scope: str, registration_id: str, credential: str | X509, ca: str):
    """Returns the registration state, which has the device's hub and its device ID."""
    if isinstance(credential, X509):
        client = ProvisioningDeviceClient.create_from_x509_certificate(
            host, registration_id, scope, credential, server_verification_cert=ca
        )
    else:
        client = ProvisioningDeviceClient.create_from_symmetric_key(
            host, registration_id, scope, credential, server_verification_cert=ca
        )
    return client.register().registration_state


def send(hub: str, device_id: str, credential: str | X509, ca: str) -> None:
    """Connects to the hub with the credential that the device registered with."""
    if isinstance(credential, X509):
        client = IoTHubDeviceClient.create_from_x509_certificate(
            credential, hub, device_id, server_verification_cert=ca
        )
    else:
        client = IoTHubDeviceClient.create_from_symmetric_key(
            credential, hub, device_id, server_verification_cert=ca
        )
    try:
        client.connect()
        print("desired properties:", json.dumps(client.get_twin()["desired"]))
        client.send_message(json.dumps({"temperature": 21.5}))
        print("sent a message")
    finally:
        client.shutdown()


def main() -> None:
    parser = argparse.ArgumentParser(description="Register a device and send one message.")
    parser.add_argument("registration_id")
    parser.add_argument(
        "--x509",
        nargs=2,
        metavar=("CERTIFICATE", "PRIVATE_KEY"),
        help="PEM files to use instead of a symmetric key",
    )
    args = parser.parse_args()

    host = os.environ.get("PROVISIONING_HOST", "localhost")
    scope = os.environ.get("PROVISIONING_IDSCOPE")
    if not scope:
        parser.error("set PROVISIONING_IDSCOPE to the ID scope from `gemello provisioning show`")
    credential = X509(*args.x509) if args.x509 else os.environ.get("PROVISIONING_SYMMETRIC_KEY")
    if not credential:
        parser.error("set PROVISIONING_SYMMETRIC_KEY to the device's key, or use --x509")
    ca_file = Path(os.environ.get("CA_FILE", "data/pki/ca.pem"))
    if not ca_file.is_file():
        parser.error(f"{ca_file} does not exist; set CA_FILE to the hub's CA certificate")
    ca = ca_file.read_text()

    logging.disable(logging.CRITICAL)  # the SDK would log each error that it also raises
    try:
        state = register(host, scope, args.registration_id, credential, ca)
    except (exceptions.ClientError, exceptions.ServiceError) as error:
        sys.exit(f"cannot register: {error.__cause__ or error}")
    print(f"registered as {state.device_id} on {state.assigned_hub}")
    send(state.assigned_hub, state.device_id, credential, ca)


if __name__ == "__main__":
    main()
