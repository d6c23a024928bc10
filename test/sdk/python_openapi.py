"""Creates, imports and queries devices with the client that openapi.test.js has generated."""

import io
import json
import sys
from pathlib import Path

from gemello_admin_api_client import AuthenticatedClient
from gemello_admin_api_client.api.devices import delete_device, get_device, put_device
from gemello_admin_api_client.api.migration import import_devices
from gemello_admin_api_client.api.queries import query
from gemello_admin_api_client.models import DeviceInput, PutDeviceIfNoneMatch, QueryBody
from gemello_admin_api_client.types import File

url, token_file, device = sys.argv[1:]
client = AuthenticatedClient(url, Path(token_file).read_text().strip())


def call(status, operation, *args, **kwargs):
    response = operation.sync_detailed(*args, client=client, **kwargs)
    assert response.status_code == status, response
    return response


only_new = {"body": DeviceInput(), "if_none_match": PutDeviceIfNoneMatch("*")}
created = call(201, put_device, device, **only_new)
assert created.parsed.device_id == device, created
repeated = call(409, put_device, device, **only_new)
assert repeated.parsed.error.code == "DeviceAlreadyExists", repeated

body = QueryBody(f"SELECT deviceId FROM devices WHERE deviceId = '{device}'")
found = call(200, query, body=body, x_gemello_after=created.headers["x-gemello-log-position"])
assert found.parsed == [{"deviceId": device}], found

imported = device + "-imported"
call(200, import_devices, body=File(io.BytesIO(json.dumps({"id": imported}).encode())))
call(200, get_device, imported)

for name in device, imported:
    call(204, delete_device, name)
