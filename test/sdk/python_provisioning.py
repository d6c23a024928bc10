"""Devices that register with Azure's unmodified Python SDK, for provisioning/languages.js.

Each line of standard input describes a device as JSON. The device runs on its own thread: it
registers, sends its mark to the assigned hub, and ends with the event "result MARK".
"""
import json
import os
import sys
import tempfile
import threading

from azure.iot.device import IoTHubDeviceClient, ProvisioningDeviceClient, X509

with open(os.environ["TRUST"]) as trusted:
    TRUST = trusted.read()
output = threading.Lock()


def provision(device, directory):
    options = {"server_verification_cert": TRUST, "websockets": device["transport"] == "MQTT-WS"}
    if "key" in device:
        factory, credential = "create_from_symmetric_key", {"symmetric_key": device["key"]}
    else:
        path = os.path.join(directory, "device.pem")
        with open(path, "w") as file:
            file.write(device["certificates"] + device["privateKey"])
        factory, credential = "create_from_x509_certificate", {"x509": X509(path, path)}

    registrar = getattr(ProvisioningDeviceClient, factory)(
        provisioning_host=device["host"],
        registration_id=device["registrationId"],
        id_scope=device["scope"],
        **credential,
        **options,
    )
    registrar.provisioning_payload = device.get("payload")
    result = registrar.register()
    state = result.registration_state
    if state.assigned_hub != device["host"]:
        raise ValueError(f"{state.assigned_hub} is not the hub of this test")

    client = getattr(IoTHubDeviceClient, factory)(
        hostname=state.assigned_hub,
        device_id=state.device_id,
        connection_retry=False,
        **credential,
        **options,
    )
    try:
        client.send_message(json.dumps({"mark": device["mark"]}))
    finally:
        client.shutdown()
    return {
        "status": result.status,
        "assignedHub": state.assigned_hub,
        "deviceId": state.device_id,
        "payload": json.loads(state.response_payload),
    }


def run(device):
    try:
        with tempfile.TemporaryDirectory() as directory:
            value = provision(device, directory)
    except Exception as error:
        value = {"error": f"{error!r}: {error.__cause__!r}"}
    with output:
        print(json.dumps({"event": "result " + device["mark"], "value": value}), flush=True)


for line in sys.stdin:
    threading.Thread(target=run, args=(json.loads(line),)).start()
os._exit(0)  # threads of the SDK may live on
