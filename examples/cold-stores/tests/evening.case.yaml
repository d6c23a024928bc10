# probe-1 repeats one reading and fails once. probe-2 sends Fahrenheit.
name: an evening at two sites
bad_input: true
twins:
  - {deviceId: probe-1, tags: {kind: probe, site: north}}
  - {deviceId: probe-2, tags: {kind: probe, site: south}}
inputs:
  - {deviceId: probe-1, ts: "2016-01-11T17:30:00Z", tempC: 6.4}
  - {deviceId: probe-1, ts: "2016-01-11T18:00:00Z", tempC: 6.3}
  - {deviceId: probe-1, ts: "2016-01-11T18:00:00Z", tempC: 6.3}
  - {deviceId: probe-1, ts: "2016-01-11T18:40:00Z", tempC: 6.2}
  - {deviceId: probe-1, ts: "2016-01-11T18:50:00Z", tempC: 6.1}
  - {deviceId: probe-2, ts: "2016-01-11T18:50:00Z", tempF: "42.98"}
  - {deviceId: probe-1, ts: "2016-01-11T19:00:00Z", tempC: -127}
  - {deviceId: probe-1, ts: "2016-01-11T19:30:00Z", tempC: 5.8}
  - {deviceId: probe-2, ts: "2016-01-11T19:30:00Z", tempF: "42.44"}
  - {deviceId: probe-1, ts: "2016-01-11T19:50:00Z", tempC: 5.5}
  - {deviceId: probe-2, ts: "2016-01-11T19:50:00Z", tempF: "41.90"}
  - {deviceId: probe-1, ts: "2016-01-11T20:30:00Z", tempC: 5.5}
  - {deviceId: probe-2, ts: "2016-01-11T20:30:00Z", tempF: "41.90"}
  - {deviceId: probe-1, ts: "2016-01-11T20:40:00Z", tempC: 5.6}
  - {deviceId: probe-2, ts: "2016-01-11T20:40:00Z", tempF: "42.08"}
  - {deviceId: probe-1, ts: "2016-01-11T21:30:00Z", tempC: 5.4}
  - {deviceId: probe-2, ts: "2016-01-11T21:30:00Z", tempF: "41.72"}
expect:
  rooms:
    - {deviceId: probe-1, site: north, windowEnd: "2016-01-11T18:00:00Z", readings: 2, warmest: 6.4, secondsWarm: 1800}
    - {deviceId: probe-1, site: north, windowEnd: "2016-01-11T19:00:00Z", readings: 2, warmest: 6.2, secondsWarm: 3000}
    - {deviceId: probe-1, site: north, windowEnd: "2016-01-11T20:00:00Z", readings: 2, warmest: 5.8, secondsWarm: 1200}
    - {deviceId: probe-1, site: north, windowEnd: "2016-01-11T21:00:00Z", readings: 2, warmest: 5.6, secondsWarm: 0}
    - {deviceId: probe-1, site: north, windowEnd: "2016-01-11T22:00:00Z", readings: 1, warmest: 5.4, secondsWarm: 0}
    - {deviceId: probe-2, site: south, windowEnd: "2016-01-11T19:00:00Z", readings: 1, warmest: 6.1, secondsWarm: 600}
    - {deviceId: probe-2, site: south, windowEnd: "2016-01-11T20:00:00Z", readings: 2, warmest: 5.8, secondsWarm: 1200}
    - {deviceId: probe-2, site: south, windowEnd: "2016-01-11T21:00:00Z", readings: 2, warmest: 5.6, secondsWarm: 0}
    - {deviceId: probe-2, site: south, windowEnd: "2016-01-11T22:00:00Z", readings: 1, warmest: 5.4, secondsWarm: 0}
  sites:
    - {site: north, windowEnd: "2016-01-12T00:00:00Z", readings: 9, warmest: 6.4, secondsWarm: 6000}
    - {site: south, windowEnd: "2016-01-12T00:00:00Z", readings: 6, warmest: 6.1, secondsWarm: 1800}
