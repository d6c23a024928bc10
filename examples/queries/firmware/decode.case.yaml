query: decode.sql
twins: twins.jsonl
arrival_by: received
inputs:
  - {deviceId: d1, t: 215, h: 48, received: 2026-01-02T10:00:00Z}
  - {deviceId: d2, t: 68, air: {humidity: 0.5}, received: 2026-01-02T10:01:00Z}
  - {deviceId: d1, t: 70.7, air: {humidity: 0.48}, received: 2026-01-02T10:06:00Z}
  - {deviceId: d3, t: 12, received: 2026-01-02T10:07:00Z}
expect:
  decoded:
    - {deviceId: d1, firmware: "1.4", celsius: 21.5, humidity: 48}
    - {deviceId: d2, firmware: "2.0", celsius: 20, humidity: 50}
    - {deviceId: d1, firmware: "2.1", celsius: 21.5, humidity: 48}
  undecoded:
    rows: [{deviceId: d3, t: 12, firmware: null}]
    ignore: [received, EventEnqueuedUtcTime, EventProcessedUtcTime, PartitionId, IoTHub]
