name: a door stays open, the room warms up, and its probe falls silent
bad_input: true # the probe fails once
twins:
  - {deviceId: probe-1, tags: {kind: probe, site: north}}
  - {deviceId: door-1, tags: {kind: door, site: north}}
inputs:
  - {deviceId: door-1, ts: "2016-01-11T17:20:00Z", open: "ON", battery: 14}
  - {deviceId: probe-1, ts: "2016-01-11T17:30:00Z", tempC: 6.4, battery: "9"}
  - {deviceId: door-1, ts: "2016-01-11T17:58:00Z", open: "OFF"}
  - {deviceId: probe-1, ts: "2016-01-11T18:00:00Z", tempC: 5.8}
  - {deviceId: probe-1, ts: "2016-01-11T18:10:00Z", tempC: -127}
  - {deviceId: probe-1, ts: "2016-01-11T18:20:00Z", tempC: 5.4}
expect:
  alarm-events/door-open:
    - {time: "2016-01-11T17:25:00Z", state: raised}
    - {time: "2016-01-11T17:58:00Z", state: cleared}
  alarm-events/too-warm:
    - {time: "2016-01-11T17:55:00Z", state: raised}
    - {time: "2016-01-11T18:20:00Z", state: cleared}
    - {time: "2016-01-11T19:20:00Z", state: raised}
  alarm-events/low-battery:
    - {key: door-1, state: raised}
    - {key: probe-1, state: raised}
