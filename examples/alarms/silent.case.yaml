rule: {file: rules.yaml, name: silent}
twins:
  - {deviceId: pump-1, tags: {site: milan}}
  - {deviceId: pump-2, tags: {site: milan}}
  - {deviceId: pump-3, tags: {site: turin}}
from: 2026-01-02T10:00:00Z
until: 2026-01-02T10:25:00Z
arrival_by: time
inputs:
  - {time: "2026-01-02T10:05:00Z", deviceId: pump-1}
  - {time: "2026-01-02T10:20:00Z", deviceId: pump-1}
expect:
  - {time: "2026-01-02T10:10:00Z", state: raised, key: pump-2}
  - {time: "2026-01-02T10:15:00Z", state: raised, key: pump-1}
  - {time: "2026-01-02T10:20:00Z", state: cleared, key: pump-1}
