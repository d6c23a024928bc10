description: The room is too warm, or its probe has failed. Check the door and the compressor.
devices: tags.kind = 'probe'
when: temperature > 6
clear: temperature < 5.5
for: 25m
no_data: 1h
timestamp_by: $time
severity: critical
