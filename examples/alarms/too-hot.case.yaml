rule: {file: rules.yaml, name: too-hot}
twins:
  - {deviceId: boiler-1, properties: {desired: {limit: 30}}}
device: boiler-1
arrival_by: time
cases:
  - name: a short peak raises nothing
    inputs:
      - {time: "2026-01-02T10:00:00Z", temperature: 35}
      - {time: "2026-01-02T10:04:00Z", temperature: 29}
    expect: []
  - name: five hot minutes raise the alarm until it is cool
    inputs:
      - {time: "2026-01-02T10:00:00Z", temperature: 35}
      - {time: "2026-01-02T10:08:00Z", temperature: 29}
      - {time: "2026-01-02T10:09:00Z", temperature: 27}
    expect:
      - {time: "2026-01-02T10:05:00Z", state: raised, key: boiler-1}
      - {time: "2026-01-02T10:09:00Z", state: cleared, key: boiler-1}
