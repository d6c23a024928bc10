name: late uploads, a repeated message and a move give the right bills
bad_input: true
twins:
  - {deviceId: meter-00, tags: {district: north}}
  - {deviceId: meter-03, tags: {district: south}}
  - {deviceId: meter-03, tags: {district: north}, validFrom: "2026-10-30T14:00:00Z"}
inputs:
  - !message
    device: meter-00
    arrival: "2026-10-30T07:00:00Z"
    payload: {wh: "1155500", clock: "2026-10-30T08:00:00"}
  - !message
    device: meter-03
    arrival: "2026-10-30T08:00:00Z"
    payload: {readings: [{ts: 1793347200, register: 4117.9}]}
  - !message
    device: meter-00
    arrival: "2026-10-30T19:00:00Z"
    payload: {wh: "1165800", clock: "2026-10-30T20:00:00"}
  - !message
    device: meter-00
    arrival: "2026-10-30T19:01:00Z"
    payload: {wh: "1165800", clock: "2026-10-30T20:00:00"}
  - !message
    device: meter-00
    arrival: "2026-11-01T11:00:00Z"
    payload: {wh: "1199800", clock: "2026-11-01T12:00:00"}
  - !message
    device: meter-00
    arrival: "2026-11-02T07:00:00Z"
    payload: {wh: "1195700", clock: "2026-11-01T00:00:00"}
  - !message
    device: meter-03
    arrival: "2026-11-03T08:00:00Z"
    payload: {readings: [{ts: 1793563200, register: 4160.8}, {ts: 1793476800, register: 4143.8}, {ts: 1793390400, register: 4134.8}]}
expect:
  bills:
    - {deviceId: meter-00, windowEnd: "2026-10-31T23:00:00Z", days: 2, kWh: 40.2, euros: 17.06}
    - {deviceId: meter-00, windowEnd: "2026-11-30T23:00:00Z", days: 1, kWh: 4.1, euros: 6.23}
    - {deviceId: meter-03, windowEnd: "2026-10-31T23:00:00Z", days: 2, kWh: 25.9, euros: 12.77}
    - {deviceId: meter-03, windowEnd: "2026-11-30T23:00:00Z", days: 1, kWh: 17.0, euros: 10.1}
  districts:
    - {district: north, windowEnd: "2026-10-30T23:00:00Z", meters: 2, kWh: 27.2}
    - {district: north, windowEnd: "2026-10-31T23:00:00Z", meters: 2, kWh: 38.9}
    - {district: north, windowEnd: "2026-11-01T23:00:00Z", meters: 2, kWh: 21.1}
