# The recipes of docs/guides/meters.md. The meter m1 uploads its readings hours later, sends one
# reading twice, and restarts its counter after midnight.
inputs:
  devices: {file: readings.csv, arrival_by: uploaded}
bad_input: true
delay: 10s
repair: 14d
cases:
  - name: days
    query: daily.sql
    ignore: [windowEnd]
    expect:
      - {deviceId: m1, day: "2026-01-30T23:00:00Z", readings: 3, kWh: 16, meanPower: 6, secondsOn: 7200}
      - {deviceId: m2, day: "2026-01-30T23:00:00Z", readings: 2, kWh: 2, meanPower: 0.8, secondsOn: 0}
      - {deviceId: m1, day: "2026-01-31T23:00:00Z", readings: 1, kWh: 3, meanPower: 2, secondsOn: 0}
  - name: gaps
    query: gaps.sql
    expect:
      - {deviceId: m2, hour: "2026-01-31T21:00:00Z", energy: 52}
      - {deviceId: m2, hour: "2026-01-31T22:00:00Z", energy: 52}
      - {deviceId: m1, hour: "2026-01-31T22:00:00Z", energy: 116}
      - {deviceId: m1, hour: "2026-02-01T00:00:00Z", energy: 3}
      - {deviceId: m1, hour: "2026-02-01T01:00:00Z", energy: 3}
  - name: sites and shifts
    query: sites.sql
    expect:
      - {site: north, shiftEnd: "2026-01-31T21:00:00Z", kWh: 10}
      - {site: north, shiftEnd: "2026-02-01T05:00:00Z", kWh: 11}
