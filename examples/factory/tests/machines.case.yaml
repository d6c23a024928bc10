name: two firmwares repeat a reading, and the press moves to another line
until: "2026-01-02T13:10:00Z"
twins:
  - {deviceId: press, tags: {kind: machine, line: a}}
  - {deviceId: press, tags: {kind: machine, line: b}, validFrom: "2026-01-02T04:10:00Z"}
  - {deviceId: mill, tags: {kind: machine, line: b}}
inputs:
  - {deviceId: press, ts: "2026-01-02T03:15:00Z", kWh: 80.21, pf: 92.72}
  - {deviceId: mill, ts: "2026-01-02T03:15:00Z", wh: 128810, pf: 95.28}
  - {deviceId: press, ts: "2026-01-02T03:30:00Z", kWh: "77.58", pf: 95}
  - {deviceId: mill, ts: "2026-01-02T03:30:00Z", wh: 78370, pf: 93.81}
  - {deviceId: press, ts: "2026-01-02T03:45:00Z", kWh: 128.52, pf: 87.57}
  - {deviceId: press, ts: "2026-01-02T03:45:00Z", kWh: 128.52, pf: 87.57}
  - {deviceId: mill, ts: "2026-01-02T03:45:00Z", wh: 104800, pf: 87.13}
  - {deviceId: mill, ts: "2026-01-02T03:45:00Z", wh: 104800, pf: 87.13}
  - {deviceId: press, ts: "2026-01-02T04:00:00Z", kWh: "144.47", pf: 87.87}
  - {deviceId: mill, ts: "2026-01-02T04:00:00Z", wh: 131830, pf: 90.7}
  - {deviceId: press, ts: "2026-01-02T04:15:00Z", kWh: 90.86, pf: 85.84}
  - {deviceId: mill, ts: "2026-01-02T04:15:00Z", wh: 113110, pf: 88.28}
  - {deviceId: press, ts: "2026-01-02T04:30:00Z", kWh: "123.3", pf: 88.15}
  - {deviceId: mill, ts: "2026-01-02T04:30:00Z", wh: 128050, pf: 90.4}
  - {deviceId: press, ts: "2026-01-02T04:45:00Z", kWh: 19.22, pf: 96.09}
  - {deviceId: mill, ts: "2026-01-02T04:45:00Z", wh: 14150, pf: 96.61}
  - {deviceId: press, ts: "2026-01-02T05:00:00Z", kWh: "8.46", pf: 100}
  - {deviceId: mill, ts: "2026-01-02T05:00:00Z", wh: 7850, pf: 100}
  - {deviceId: press, ts: "2026-01-02T05:15:00Z", kWh: 8.24, pf: 100}
  - {deviceId: mill, ts: "2026-01-02T05:15:00Z", wh: 7020, pf: 100}
  - {deviceId: press, ts: "2026-01-02T05:30:00Z", kWh: "8.03", pf: 100}
  - {deviceId: mill, ts: "2026-01-02T05:30:00Z", wh: 7630, pf: 100}
  - {deviceId: press, ts: "2026-01-02T05:45:00Z", kWh: 79.67, pf: 94.6}
  - {deviceId: mill, ts: "2026-01-02T05:45:00Z", wh: 78370, pf: 96.52}
  - {deviceId: press, ts: "2026-01-02T06:00:00Z", kWh: "97.85", pf: 90.21}
  - {deviceId: mill, ts: "2026-01-02T06:00:00Z", wh: 135430, pf: 93.37}
expect:
  energy:
    - {deviceId: press, line: a, windowEnd: "2026-01-02T04:00:00Z", kWh: 430.78}
    - {deviceId: mill, line: b, windowEnd: "2026-01-02T04:00:00Z", kWh: 443.81}
    - {deviceId: press, line: b, windowEnd: "2026-01-02T05:00:00Z", kWh: 241.84}
    - {deviceId: mill, line: b, windowEnd: "2026-01-02T05:00:00Z", kWh: 263.16}
    - {deviceId: press, line: b, windowEnd: "2026-01-02T06:00:00Z", kWh: 193.79}
    - {deviceId: mill, line: b, windowEnd: "2026-01-02T06:00:00Z", kWh: 228.45}
  shifts:
    - {line: a, shiftEnd: "2026-01-02T05:00:00Z", kWh: 430.78}
    - {line: b, shiftEnd: "2026-01-02T05:00:00Z", kWh: 948.81}
    - {line: b, shiftEnd: "2026-01-02T13:00:00Z", kWh: 422.24}
  runs:
    - {deviceId: press, ended: "2026-01-02T04:30:00Z", minutes: 90, kWh: 644.94}
    - {deviceId: mill, ended: "2026-01-02T04:30:00Z", minutes: 90, kWh: 684.97}
  alarm-events/peak:
    - {key: mill, time: "2026-01-02T03:15:00Z", state: raised}
    - {key: mill, time: "2026-01-02T03:30:00Z", state: cleared}
    - {key: press, time: "2026-01-02T03:45:00Z", state: raised}
    - {key: mill, time: "2026-01-02T04:00:00Z", state: raised}
    - {key: press, time: "2026-01-02T04:15:00Z", state: cleared}
    - {key: press, time: "2026-01-02T04:30:00Z", state: raised}
    - {key: press, time: "2026-01-02T04:45:00Z", state: cleared}
    - {key: mill, time: "2026-01-02T04:45:00Z", state: cleared}
    - {key: mill, time: "2026-01-02T06:00:00Z", state: raised}
