# The second day is 31 March in Rome, which ends at 22:00 UTC because summer time has begun.
query: monthly.sql
inputs:
  - {deviceId: m1, windowEnd: "2026-03-01T23:00:00Z", kWh: 16}
  - {deviceId: m1, windowEnd: "2026-03-31T22:00:00Z", kWh: 4}
  - {deviceId: m1, windowEnd: "2026-04-01T22:00:00Z", kWh: 3}
expect:
  - {deviceId: m1, month: "2026-02-28T23:00:00Z", kWh: 20}
  - {deviceId: m1, month: "2026-03-31T22:00:00Z", kWh: 3}
