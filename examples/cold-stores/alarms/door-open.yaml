description: The door has been open for five minutes.
devices: tags.kind = 'door'
when: open
for: 5m
timestamp_by: $time
