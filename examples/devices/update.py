"""A device that installs the updates offered in its twin, with the Azure IoT device SDK for Python.

The program needs the openssl command, which checks the signatures.

Environment:
    IOTHUB_DEVICE_CONNECTION_STRING  output of `gemello connection-string --device ID`
    CA_FILE                          the hub's CA certificate (default: data/pki/ca.pem)
"""

import argparse
import base64
import hashlib
import hmac
import os
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from urllib.parse import quote

import requests
from azure.iot.device import IoTHubDeviceClient, exceptions

CONNECTION_STRING = os.environ.get("IOTHUB_DEVICE_CONNECTION_STRING", "")
CA_FILE = Path(os.environ.get("CA_FILE", "data/pki/ca.pem"))
RETRIES = 60  # the download fails after this many attempts in a row without progress
RETRY_SECONDS = 5
CHUNK = 64 * 1024


def sas_token() -> str:
    """Return a token for ten minutes, so that the device's key is never sent to a URL."""
    fields = dict(field.split("=", 1) for field in CONNECTION_STRING.split(";"))
    resource = quote(f"{fields['HostName']}/devices/{fields['DeviceId']}", safe="")
    expiry = int(time.time()) + 600
    key = base64.b64decode(fields["SharedAccessKey"])
    signature = base64.b64encode(hmac.digest(key, f"{resource}\n{expiry}".encode(), "sha256"))
    return f"SharedAccessSignature sr={resource}&sig={quote(signature, safe='')}&se={expiry}"


def download(offer: dict, part: Path) -> None:
    """Append the missing bytes of the image to part, which may be left from an earlier run."""
    with part.open("ab") as file:
        failures = 0
        while (start := file.tell()) < offer["size"]:
            headers = {"Authorization": sas_token(), "Range": f"bytes={start}-"}
            try:
                with requests.get(
                    offer["url"], headers=headers, verify=str(CA_FILE), stream=True, timeout=60
                ) as response:
                    if response.status_code == 206:
                        for chunk in response.iter_content(CHUNK):
                            file.write(chunk)
                            if file.tell() > offer["size"]:
                                raise ValueError("the image is larger than the offer says")
                    elif response.status_code != 429 and response.status_code < 500:
                        raise ValueError(f"the download was answered with {response.status_code}")
            except requests.RequestException as error:
                print(f"download interrupted after {file.tell()} bytes: {error}", flush=True)
            failures = 0 if file.tell() > start else failures + 1
            if failures == RETRIES:
                raise ValueError("the download makes no progress")
            if file.tell() < offer["size"]:
                time.sleep(RETRY_SECONDS)
        file.flush()
        os.fsync(file.fileno())


def verify(offer: dict, image: Path, public_key: Path) -> None:
    """Raise ValueError unless the image has the offered hash and is signed by public_key."""
    digest = hashlib.sha256()
    with image.open("rb") as file:
        while chunk := file.read(CHUNK):
            digest.update(chunk)
    if digest.hexdigest() != offer["sha256"]:
        raise ValueError("the image has the wrong SHA-256 hash")
    if "signature" not in offer:
        raise ValueError("the image is not signed")
    with tempfile.TemporaryDirectory() as directory:
        signature = Path(directory, "signature")
        signature.write_bytes(base64.b64decode(offer["signature"]))
        check = ["openssl", "dgst", "-sha256", "-verify", public_key, "-signature", signature]
        if subprocess.run([*check, image], capture_output=True).returncode != 0:
            raise ValueError("the image is not signed by the trusted key")


def update(client: IoTHubDeviceClient, offer: dict, public_key: Path, target: Path) -> None:
    """Install one offer, and report the progress and the outcome."""

    def report(status: str, detail: str = "") -> None:
        answer = {"id": offer["id"], "version": offer["version"], "status": status}
        client.patch_twin_reported_properties({"gemelloUpdate": {**answer, "detail": detail}})
        print(f"{offer['name']} {offer['version']}: {status} {detail}".rstrip(), flush=True)

    # The offer's ID is in the name, so that a download never continues another image.
    part = target.absolute().with_name(f"{target.name}.{int(offer['id'])}.part")
    for old in set(part.parent.glob(f"{target.name}.*.part")) - {part}:
        old.unlink()
    report("installing")
    try:
        download(offer, part)
        verify(offer, part, public_key)
        part.replace(target)  # a real device installs, restarts and tests itself here
    except (ValueError, OSError) as error:
        part.unlink(missing_ok=True)
        report("failed", str(error))
    else:
        report("succeeded")


def is_open(offer: dict, answer: dict) -> bool:
    """Report whether the offer still needs an outcome. A finished offer stays in the twin."""
    return answer.get("id") != offer["id"] or answer.get("status") == "installing"


def main() -> None:
    parser = argparse.ArgumentParser(description="Install the updates that the hub offers.")
    parser.add_argument("public_key", type=Path, help="PEM file with the signer's public key")
    parser.add_argument("target", type=Path, help="the file that an update replaces")
    args = parser.parse_args()
    if "SharedAccessKey=" not in CONNECTION_STRING:
        parser.error(
            "set IOTHUB_DEVICE_CONNECTION_STRING to the output of "
            "`gemello connection-string --device ID`"
        )
    if not CA_FILE.is_file():
        parser.error(f"{CA_FILE} does not exist; set CA_FILE to the hub's CA certificate")
    if not args.public_key.is_file():
        parser.error(f"{args.public_key} does not exist")

    client = IoTHubDeviceClient.create_from_connection_string(
        CONNECTION_STRING, server_verification_cert=CA_FILE.read_text()
    )
    try:
        client.connect()
        # An offer can arrive while the device is offline, so read the twin after each reconnect.
        changed = threading.Event()
        client.on_connection_state_change = changed.set
        client.on_twin_desired_properties_patch_received = lambda _: changed.set()
        while True:
            changed.clear()
            try:
                twin = client.get_twin()
                offer = twin["desired"].get("gemelloUpdate")
                if offer and is_open(offer, twin["reported"].get("gemelloUpdate", {})):
                    update(client, offer, args.public_key, args.target)
                changed.wait()
            except (
                exceptions.ClientError,
                exceptions.ServiceError,
                exceptions.OperationCancelled,
                exceptions.OperationTimeout,
            ) as error:
                print(f"cannot reach the hub: {error}", flush=True)
                time.sleep(RETRY_SECONDS)
    except KeyboardInterrupt:
        pass
    finally:
        client.shutdown()


if __name__ == "__main__":
    main()
