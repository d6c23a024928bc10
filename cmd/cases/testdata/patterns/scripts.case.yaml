# Whole scripts: several outputs, steps, bound names.
inputs: {parcels: parcels.csv}
expect:
  archive:
    - {code: DE-220, grams: 1200}
    - {code: DE-451, grams: 800}
  busy: [{belt: north, ends: 2026-03-01T08:00:10Z, n: 2}, {belt: south, ends: 2026-03-01T08:00:10Z, n: 2}]
cases:
  - name: two outputs
    query: |
      SELECT code, grams INTO archive FROM parcels TIMESTAMP BY seen WHERE code LIKE 'DE%'
      SELECT belt, System.Timestamp() AS ends, COUNT(*) AS n INTO busy
      FROM parcels TIMESTAMP BY seen GROUP BY belt, TumblingWindow(second, 10) HAVING n > 1
  - name: a step that both read
    query: |
      WITH timed AS (SELECT * FROM parcels TIMESTAMP BY seen)
      SELECT code, grams INTO archive FROM timed WHERE code LIKE 'DE%'
      SELECT belt, System.Timestamp() AS ends, COUNT(*) AS n INTO busy
      FROM timed GROUP BY belt, TumblingWindow(second, 10) HAVING n > 1
  - name: one output from two queries
    query: |
      WITH light AS (SELECT code, 'light' AS kind FROM parcels WHERE grams < 50),
        heavy AS (SELECT code, 'heavy' AS kind FROM parcels WHERE grams > 1000)
      SELECT * INTO odd FROM light UNION SELECT * FROM heavy
    expect:
      odd: [{code: AT-118, kind: light}, {code: DE-220, kind: heavy}]
  - name: a name that stands for the devices
    query: |
      SELECT IoTHub.ConnectionDeviceId AS sender, deviceId, SUM(v) AS total INTO [out]
      FROM [iot-in] GROUP BY IoTHub.ConnectionDeviceId, deviceId, TumblingWindow(second, 10)
    inputs:
      iot-in: {from: devices, device: gateway, rows: [{deviceId: d1, v: 1}, {deviceId: d1, v: 2}, {deviceId: d2, v: 4}]}
    expect:
      out: [{sender: gateway, deviceId: d1, total: 3}, {sender: gateway, deviceId: d2, total: 4}]
  - name: windows over a union
    query: |
      WITH every AS (
        SELECT belt, grams, 1 AS light, 0 AS heavy FROM parcels TIMESTAMP BY seen WHERE grams < 1000
        UNION
        SELECT line AS belt, kilos * 1000 AS grams, 0 AS light, 1 AS heavy FROM pallets TIMESTAMP BY at
      )
      SELECT belt, System.Timestamp() AS ends, SUM(light) AS light, SUM(heavy) AS heavy, MAX(grams) AS most INTO load
      FROM every GROUP BY belt, TumblingWindow(minute, 1)
    inputs:
      parcels: parcels.csv
      pallets: [{line: north, kilos: 80, at: 2026-03-01T08:00:30Z}, {line: east, kilos: 95, at: 2026-03-01T08:01:30Z}]
    expect:
      load:
        - {belt: north, ends: 2026-03-01T08:01:00Z, light: 3, heavy: 1, most: 80000}
        - {belt: south, ends: 2026-03-01T08:01:00Z, light: 1, heavy: 0, most: 90}
        - {belt: east, ends: 2026-03-01T08:02:00Z, light: 0, heavy: 1, most: 95000}
