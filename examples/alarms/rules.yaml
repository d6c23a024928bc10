alarms:
  - name: too-hot
    when: temperature > $twin.properties.desired.limit
    clear: temperature < 28
    for: 5m
    severity: major
  - name: silent
    silent: 10m
    devices: tags.site = 'milan'
