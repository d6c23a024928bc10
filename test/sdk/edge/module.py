"""A module on Azure's unmodified Python SDK, configured by its environment. It does what module.js does."""
import json
import os
import threading

from azure.iot.device import IoTHubModuleClient, MethodResponse

client = IoTHubModuleClient.create_from_edge_environment()


def answer(request):
    client.send_method_response(MethodResponse.create_from_method_request(request, 203, request.payload))


def take(message):
    body = json.loads(message.data)
    mark = body["mark"]
    greeting = client.get_twin()["desired"]["greeting"]
    payload = {"module": os.environ["IOTEDGE_MODULEID"], "input": message.input_name, "mark": mark, "greeting": greeting}
    call = {"methodName": "hello", "payload": payload, "connectTimeoutInSeconds": 10, "responseTimeoutInSeconds": 30}
    result = client.invoke_method(call, body["sender"])
    client.send_message_to_output(json.dumps({"mark": mark, "status": result["status"], "payload": result["payload"]}), "out")
    client.patch_twin_reported_properties({"mark": mark})


# The handler is set before the connection is up, for the reason that module.js gives.
client.on_message_received = take
client.on_method_request_received = answer
client.connect()
threading.Event().wait()
