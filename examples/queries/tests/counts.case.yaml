query: ../counts.sql
inputs:
  devices: {file: in.csv, arrival_by: received}
ignore: [windowEnd]
bad_input: true # one record is late
cases:
  - name: a late record is counted by default
    expect: {counts: [{deviceId: d1, n: 3}]}
  - name: a late record is dropped
    on_late: drop
    expect: {counts: [{deviceId: d1, n: 2}]}
