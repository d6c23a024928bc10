name: a thermostat with old firmware reports a leak
device: demo-0001
twins:
  - {deviceId: demo-0001, tags: {site: milan}, properties: {desired: {targetTemperature: 22}}}
inputs:
  - {time: "2026-01-02T10:00:00Z", tempF: "68", humidity: 90}
  - {time: "2026-01-02T10:00:30Z", tempF: "77", humidity: 60}
expect:
  devices:
    - {$time: "2026-01-02T10:00:00Z", temperature: 20}
    - {$time: "2026-01-02T10:00:30Z", temperature: 25}
  thermostat:
    - {deviceId: demo-0001, heating: true, temperature: 20}
    - {deviceId: demo-0001, heating: false, temperature: 25}
  alarm-events/damp:
    - {time: "2026-01-02T10:00:05Z", state: raised, severity: major}
    - {time: "2026-01-02T10:00:30Z", state: cleared, severity: major}
